package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.testing.FreePorts;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.WhoAmIRequest;
import io.millrace.v1.WhoAmIResponse;
import java.util.function.UnaryOperator;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class ShutdownGuardTest {
    @Test
    void aCallThatIsCancelledBeforeItsStartFailsAsUnavailable() {
        Address nobody = new Address("127.0.0.1", FreePorts.take(1).get(0));
        try (ChannelPool pool =
                new ChannelPool(broker -> nobody, BrokerTls.NONE.peers(), 256, UnaryOperator.identity())) {
            ManagedChannel channel = pool.channel(1).first();
            // A channel defers its calls until it has resolved the address.
            Awaitility.await().until(() -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
            ClientCall<WhoAmIRequest, WhoAmIResponse> call =
                    channel.newCall(AccessServiceGrpc.getWhoAmIMethod(), CallOptions.DEFAULT);
            call.cancel("The channel is shut down", null);

            assertThatThrownBy(() -> ClientCalls.blockingUnaryCall(call, WhoAmIRequest.getDefaultInstance()))
                    .isInstanceOfSatisfying(
                            StatusRuntimeException.class,
                            e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE));
        }
    }
}
