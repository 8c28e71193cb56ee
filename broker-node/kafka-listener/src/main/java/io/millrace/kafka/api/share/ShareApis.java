package io.millrace.kafka.api.share;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import java.util.List;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;

/** The APIs of this package. */
public final class ShareApis {

    private ShareApis() {}

    public static List<Api> all(KafkaCore core, ShareSessions sessions) {
        return List.of(
                Api.of(78, 1, 2, 0, ShareFetchRequestData::new, new ShareFetch(core, sessions)),
                Api.of(79, 1, 2, 0, ShareAcknowledgeRequestData::new, new ShareAcknowledge(sessions)));
    }
}
