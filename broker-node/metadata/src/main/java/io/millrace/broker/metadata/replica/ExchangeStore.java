package io.millrace.broker.metadata.replica;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.internal.v1.BindingRow;
import io.millrace.internal.v1.ExchangeRow;
import io.millrace.internal.v1.ExchangeRows;
import io.millrace.internal.v1.NamespaceRow;
import io.millrace.internal.v1.PolicySetRow;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** Stores namespaces, exchanges, bindings and policies as rows of the metadata shard. {@code metadata.proto} has the keys. Pure. */
final class ExchangeStore {
    /** Ends the namespace in a key. UTF-8 never contains it. */
    private static final int SEPARATOR = 0xFF;

    private ExchangeStore() {}

    static NamespaceSet read(Rows rows) throws InvalidProtocolBufferException {
        ExchangeRows.Builder all = ExchangeRows.newBuilder();
        for (byte[] value : MetadataRows.values(rows, 'n')) {
            all.addNamespaces(NamespaceRow.parseFrom(value));
        }
        for (byte[] value : MetadataRows.values(rows, 'x')) {
            all.addExchanges(ExchangeRow.parseFrom(value));
        }
        for (byte[] value : MetadataRows.values(rows, 'y')) {
            all.addBindings(BindingRow.parseFrom(value));
        }
        for (byte[] value : MetadataRows.values(rows, 'p')) {
            all.addPolicies(PolicySetRow.parseFrom(value));
        }
        return ExchangeCodec.apply(NamespaceSet.ONLY_DEFAULT, all.build(), ExchangeRows.getDefaultInstance());
    }

    /** Writes the rows that differ. */
    static void write(Rows rows, NamespaceSet before, NamespaceSet after) {
        ExchangeCodec.Difference difference = ExchangeCodec.difference(before, after);
        difference.gone().forEach(row -> rows.delete(Family.COORDINATOR, key(row)));
        difference.put().forEach(row -> rows.put(Family.COORDINATOR, key(row), row.toByteArray()));
    }

    private static byte[] key(Message row) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        switch (row) {
            case NamespaceRow namespace -> {
                key.write('n');
                key.writeBytes(namespace.getNameBytes().toByteArray());
            }
            case ExchangeRow exchange -> {
                key.write('x');
                if (!exchange.getNamespace().isEmpty()) {
                    key.writeBytes(exchange.getNamespaceBytes().toByteArray());
                    key.write(SEPARATOR);
                }
                key.writeBytes(exchange.getName().getBytes(StandardCharsets.UTF_8));
            }
            case PolicySetRow policies -> {
                key.write('p');
                key.writeBytes(policies.getNamespaceBytes().toByteArray());
            }
            default -> {
                key.write('y');
                key.writeBytes(row.toByteArray());
            }
        }
        return key.toByteArray();
    }
}
