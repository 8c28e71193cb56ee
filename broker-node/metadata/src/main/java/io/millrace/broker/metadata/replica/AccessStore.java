package io.millrace.broker.metadata.replica;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.access.AccessImage;
import io.millrace.internal.v1.RuleRow;
import io.millrace.internal.v1.TokenRow;
import io.millrace.internal.v1.UserRow;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Stores an {@link AccessImage} as rows of the metadata shard. Keys: 'u' + name a user, 'v' + name a deleted user, 'k' + id a token, 'r' + value a
 * rule. Pure.
 */
final class AccessStore {
    private AccessStore() {}

    static AccessImage read(Rows rows) throws InvalidProtocolBufferException {
        List<UserRow> users = new ArrayList<>();
        for (byte[] value : MetadataRows.values(rows, 'u')) {
            users.add(UserRow.parseFrom(value));
        }
        for (byte[] value : MetadataRows.values(rows, 'v')) {
            users.add(UserRow.parseFrom(value));
        }
        List<TokenRow> tokens = new ArrayList<>();
        for (byte[] value : MetadataRows.values(rows, 'k')) {
            tokens.add(TokenRow.parseFrom(value));
        }
        List<RuleRow> rules = new ArrayList<>();
        for (byte[] value : MetadataRows.values(rows, 'r')) {
            rules.add(RuleRow.parseFrom(value));
        }
        return AccessCodec.image(users, tokens, rules);
    }

    /** Writes the rows that differ. */
    static void write(Rows rows, AccessImage before, AccessImage after) {
        if (before.equals(after)) {
            return;
        }
        write(
                rows,
                'u',
                before.users(),
                after.users(),
                user -> AccessCodec.row(user).toByteArray());
        write(
                rows,
                'v',
                before.deleted(),
                after.deleted(),
                user -> AccessCodec.row(user).toByteArray());
        write(
                rows,
                'k',
                before.tokens(),
                after.tokens(),
                token -> AccessCodec.row(token).toByteArray());
        before.storedRules().stream()
                .filter(rule -> !after.storedRules().contains(rule))
                .forEach(rule -> rows.delete(
                        Family.COORDINATOR, key('r', AccessCodec.row(rule).toByteArray())));
        after.storedRules().stream()
                .filter(rule -> !before.storedRules().contains(rule))
                .map(rule -> AccessCodec.row(rule).toByteArray())
                .forEach(value -> rows.put(Family.COORDINATOR, key('r', value), value));
    }

    private static <T> void write(
            Rows rows, char kind, Map<String, T> before, Map<String, T> after, Function<T, byte[]> codec) {
        before.keySet().stream()
                .filter(name -> !after.containsKey(name))
                .forEach(name -> rows.delete(Family.COORDINATOR, key(kind, bytes(name))));
        after.forEach((name, value) -> {
            if (!value.equals(before.get(name))) {
                rows.put(Family.COORDINATOR, key(kind, bytes(name)), codec.apply(value));
            }
        });
    }

    private static byte[] bytes(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] key(char kind, byte[] rest) {
        ByteArrayOutputStream key = new ByteArrayOutputStream(1 + rest.length);
        key.write(kind);
        key.writeBytes(rest);
        return key.toByteArray();
    }
}
