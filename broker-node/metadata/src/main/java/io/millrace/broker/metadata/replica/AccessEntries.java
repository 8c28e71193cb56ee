package io.millrace.broker.metadata.replica;

import io.millrace.broker.access.Rule;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PutRules;
import io.millrace.internal.v1.PutToken;
import io.millrace.internal.v1.PutUser;
import io.millrace.internal.v1.RemoveRules;
import io.millrace.internal.v1.RemoveToken;
import io.millrace.internal.v1.RemoveUser;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Changes users, tokens and rules. Each method is one {@link MetadataShard#change}. Thread safe. */
public record AccessEntries(MetadataShard metadata) {
    /** Creates a user if {@code replaced} is null. Otherwise replaces that user, unless it has changed meanwhile. */
    public ClusterImage putUser(User user, @Nullable User replaced) {
        PutUser.Builder put = PutUser.newBuilder().setUser(AccessCodec.row(user));
        if (replaced != null) {
            put.setReplaced(AccessCodec.row(replaced));
        }
        return metadata.change(MetadataEntry.newBuilder().setPutUser(put));
    }

    public ClusterImage removeUser(String name) {
        return metadata.change(
                MetadataEntry.newBuilder().setRemoveUser(RemoveUser.newBuilder().setName(name)));
    }

    /** Adds a token. A session is refused unless its user still has the verifiers that were {@code checked}. */
    public ClusterImage putToken(Token token, List<ScramVerifier> checked) {
        return metadata.change(MetadataEntry.newBuilder()
                .setPutToken(PutToken.newBuilder()
                        .setToken(AccessCodec.row(token))
                        .addAllChecked(AccessCodec.verifierRows(checked))));
    }

    public ClusterImage removeToken(String id) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRemoveToken(RemoveToken.newBuilder().setId(id)));
    }

    public ClusterImage putRules(Collection<Rule> rules) {
        return metadata.change(
                MetadataEntry.newBuilder().setPutRules(PutRules.newBuilder().addAllRules(AccessCodec.rows(rules))));
    }

    public ClusterImage removeRules(Collection<Rule> rules) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRemoveRules(RemoveRules.newBuilder().addAllRules(AccessCodec.rows(rules))));
    }
}
