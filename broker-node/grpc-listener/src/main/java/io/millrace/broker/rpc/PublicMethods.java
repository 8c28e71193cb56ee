package io.millrace.broker.rpc;

import io.grpc.MethodDescriptor;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.login.Logins;
import java.util.List;

/**
 * The methods of the public API, for front ends that translate them. Immutable.
 *
 * @param logins determines for whom a client calls them
 * @param consoleKey marks calls to this broker that are each made for another client
 */
public record PublicMethods(List<MethodDescriptor<?, ?>> all, Logins logins, Admission admission, String consoleKey) {
    public PublicMethods {
        all = List.copyOf(all);
    }
}
