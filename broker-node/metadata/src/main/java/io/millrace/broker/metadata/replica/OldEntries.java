package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.Formats.Capability.COMMANDS_OF_0_2;
import static io.millrace.broker.metadata.image.Formats.Capability.COMMANDS_OF_0_3;
import static io.millrace.broker.metadata.image.Formats.Capability.COMMANDS_OF_0_4;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.CreateTopicIntent;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RuleRow;
import io.millrace.internal.v1.UserRow;
import java.util.regex.Pattern;

/**
 * Identifies the commands that replicas refused because the cluster's formats were too old. Refused commands stay in the
 * log, so a replica that replays it must refuse them too. Pure; the rules are part of the storage format.
 */
final class OldEntries {
    private static final Pattern PLAIN_USER = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@+=-]{0,127}");
    private static final Pattern PLAIN_SUBJECT = Pattern.compile("\\*|(user|role):" + PLAIN_USER.pattern());
    private static final Pattern PLAIN_RESOURCE = Pattern.compile("[a-zA-Z0-9._-]{0,249}");
    private static final Pattern SEPARATOR = Pattern.compile("[/:@]");

    private OldEntries() {}

    /** Commands that only change or remove an object need no rule, because the object cannot exist in older formats. */
    static boolean isRefused(ClusterImage image, MetadataEntry command) {
        return (!image.has(COMMANDS_OF_0_2) && isOfSecondRelease(command))
                || (!image.has(COMMANDS_OF_0_3) && isOfThirdRelease(image, command))
                || (!image.has(COMMANDS_OF_0_4) && isOfFourthRelease(command));
    }

    private static boolean isOfSecondRelease(MetadataEntry command) {
        return command.hasPutUser()
                || command.hasPutRules()
                || command.hasPutNamespace()
                || command.hasPutExchange()
                || command.hasBind()
                || command.hasDeclareQueue();
    }

    private static boolean isOfThirdRelease(ClusterImage image, MetadataEntry command) {
        return switch (command.getCommandCase()) {
            case LAYOUT, CHANGE_QUOTAS, BACKUP, RESTORE, MIRROR -> true;
            case PUT_USER -> !isPlain(command.getPutUser().getUser());
            case PUT_TOKEN -> !command.getPutToken().getToken().getParent().isEmpty();
            case PUT_RULES -> !command.getPutRules().getRulesList().stream().allMatch(OldEntries::isPlain);
            case CREATE_TOPIC -> hasInternalName(command.getCreateTopic());
            case DECLARE_QUEUE -> hasInternalName(command.getDeclareQueue().getTopic());
            case ADD_PARTITIONS -> {
                Topic topic = image.topic(IdBytes.id(command.getAddPartitions().getTopicId()));
                yield topic != null && topic.placement() == Placement.RANGES;
            }
            case SET_BROKER_STATE -> {
                BrokerEntry broker =
                        image.brokers().get(command.getSetBrokerState().getBroker());
                yield broker != null && broker.state() == BrokerEntry.State.REMOVED;
            }
            default -> false;
        };
    }

    private static boolean isOfFourthRelease(MetadataEntry command) {
        return command.hasPolicy()
                || command.getDropQueue().getDrains()
                || command.getBackup().hasVerified()
                || SEPARATOR
                        .matcher(command.getPutNamespace().getNamespace().getName())
                        .find();
    }

    private static boolean isPlain(UserRow user) {
        return !user.getDisabled()
                && PLAIN_USER.matcher(user.getName()).matches()
                && user.getRolesList().stream().allMatch(PLAIN_USER.asMatchPredicate());
    }

    private static boolean isPlain(RuleRow rule) {
        return PLAIN_SUBJECT.matcher(rule.getSubject()).matches()
                && PLAIN_RESOURCE.matcher(rule.getName()).matches();
    }

    private static boolean hasInternalName(CreateTopicIntent topic) {
        return topic.getName().startsWith("__");
    }
}
