package io.millrace.amqp.wire;

/** The ids of methods: the class in the upper 16 bits, the method in the lower ones. */
public final class MethodId {
    static final int CONNECTION_START = 10 << 16 | 10;
    static final int CONNECTION_START_OK = 10 << 16 | 11;
    static final int CONNECTION_TUNE = 10 << 16 | 30;
    static final int CONNECTION_TUNE_OK = 10 << 16 | 31;
    static final int CONNECTION_OPEN = 10 << 16 | 40;
    static final int CONNECTION_OPEN_OK = 10 << 16 | 41;
    static final int CONNECTION_CLOSE = 10 << 16 | 50;
    static final int CONNECTION_CLOSE_OK = 10 << 16 | 51;
    static final int UPDATE_SECRET = 10 << 16 | 70;
    static final int UPDATE_SECRET_OK = 10 << 16 | 71;
    static final int CHANNEL_OPEN = 20 << 16 | 10;
    static final int CHANNEL_OPEN_OK = 20 << 16 | 11;
    static final int CHANNEL_FLOW = 20 << 16 | 20;
    static final int CHANNEL_FLOW_OK = 20 << 16 | 21;
    static final int CHANNEL_CLOSE = 20 << 16 | 40;
    static final int CHANNEL_CLOSE_OK = 20 << 16 | 41;
    static final int EXCHANGE_DECLARE = 40 << 16 | 10;
    static final int EXCHANGE_DECLARE_OK = 40 << 16 | 11;
    static final int EXCHANGE_DELETE = 40 << 16 | 20;
    static final int EXCHANGE_DELETE_OK = 40 << 16 | 21;
    static final int EXCHANGE_BIND = 40 << 16 | 30;
    static final int EXCHANGE_BIND_OK = 40 << 16 | 31;
    static final int EXCHANGE_UNBIND = 40 << 16 | 40;
    static final int EXCHANGE_UNBIND_OK = 40 << 16 | 51;
    static final int QUEUE_DECLARE = 50 << 16 | 10;
    static final int QUEUE_DECLARE_OK = 50 << 16 | 11;
    static final int QUEUE_BIND = 50 << 16 | 20;
    static final int QUEUE_BIND_OK = 50 << 16 | 21;
    static final int QUEUE_UNBIND = 50 << 16 | 50;
    static final int QUEUE_UNBIND_OK = 50 << 16 | 51;
    static final int QUEUE_PURGE = 50 << 16 | 30;
    static final int QUEUE_PURGE_OK = 50 << 16 | 31;
    static final int QUEUE_DELETE = 50 << 16 | 40;
    static final int QUEUE_DELETE_OK = 50 << 16 | 41;
    static final int BLOCKED = 10 << 16 | 60;
    static final int UNBLOCKED = 10 << 16 | 61;
    static final int QOS = 60 << 16 | 10;
    static final int QOS_OK = 60 << 16 | 11;
    static final int CONSUME = 60 << 16 | 20;
    static final int CONSUME_OK = 60 << 16 | 21;
    static final int CANCEL = 60 << 16 | 30;
    static final int CANCEL_OK = 60 << 16 | 31;
    static final int PUBLISH = 60 << 16 | 40;
    static final int RETURN = 60 << 16 | 50;
    static final int DELIVER = 60 << 16 | 60;
    static final int GET = 60 << 16 | 70;
    static final int GET_OK = 60 << 16 | 71;
    static final int GET_EMPTY = 60 << 16 | 72;
    static final int ACK = 60 << 16 | 80;
    static final int REJECT = 60 << 16 | 90;
    static final int RECOVER_ASYNC = 60 << 16 | 100;
    static final int RECOVER = 60 << 16 | 110;
    static final int RECOVER_OK = 60 << 16 | 111;
    static final int NACK = 60 << 16 | 120;
    static final int CONFIRM_SELECT = 85 << 16 | 10;
    static final int CONFIRM_SELECT_OK = 85 << 16 | 11;
    static final int TX_SELECT = 90 << 16 | 10;
    static final int TX_SELECT_OK = 90 << 16 | 11;
    static final int TX_COMMIT = 90 << 16 | 20;
    static final int TX_COMMIT_OK = 90 << 16 | 21;
    static final int TX_ROLLBACK = 90 << 16 | 30;
    static final int TX_ROLLBACK_OK = 90 << 16 | 31;

    private MethodId() {}
}
