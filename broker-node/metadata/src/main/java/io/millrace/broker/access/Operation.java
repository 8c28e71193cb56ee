package io.millrace.broker.access;

/** What a caller does with a {@link Resource}. The names are part of the storage format. */
public enum Operation {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    MONITOR,
    /** Only in rules: every operation. */
    ALL;

    /** Whether the operation changes more than records and positions. */
    boolean isChange() {
        return switch (this) {
            case CREATE, DELETE, ALTER, ALTER_CONFIGS -> true;
            case READ, WRITE, DESCRIBE, DESCRIBE_CONFIGS, MONITOR, ALL -> false;
        };
    }

    /** Returns the operation on a queue that corresponds to this one on its topic. */
    Operation onQueue() {
        return switch (this) {
            case DESCRIBE_CONFIGS -> DESCRIBE;
            case ALTER_CONFIGS -> ALTER;
            default -> this;
        };
    }

    /** Returns the operation on a topic that corresponds to this one on the queue of a share group. */
    Operation onSharedTopic() {
        return switch (this) {
            case READ, ALTER, DELETE -> READ;
            case WRITE -> WRITE;
            default -> DESCRIBE;
        };
    }

    /** Returns the operation on a share group that corresponds to this one on its queue. */
    Operation onShareGroup() {
        return switch (this) {
            case READ, ALTER -> READ;
            case DELETE -> DELETE;
            default -> DESCRIBE;
        };
    }

    /** Whether a rule that allows this operation also allows the other one. */
    boolean includes(Operation other) {
        return this == other
                || switch (this) {
                    case ALL -> true;
                    case READ, WRITE, DELETE, ALTER -> other == DESCRIBE;
                    case ALTER_CONFIGS -> other == DESCRIBE_CONFIGS;
                    default -> false;
                };
    }
}
