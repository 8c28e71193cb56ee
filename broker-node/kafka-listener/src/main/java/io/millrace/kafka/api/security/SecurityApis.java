package io.millrace.kafka.api.security;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import java.util.List;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;

/** The APIs of this package. */
public final class SecurityApis {
    private SecurityApis() {}

    public static List<Api> all(KafkaCore core) {
        return List.of(
                // No version of SaslHandshake has tagged fields.
                Api.of(Api.SASL_HANDSHAKE, 0, 1, 2, SaslHandshakeRequestData::new, new SaslHandshake()),
                Api.of(29, 1, 3, 2, DescribeAclsRequestData::new, new DescribeAcls(core)),
                Api.of(30, 1, 3, 2, CreateAclsRequestData::new, new CreateAcls(core)),
                Api.of(31, 1, 3, 2, DeleteAclsRequestData::new, new DeleteAcls(core)),
                Api.of(Api.SASL_AUTHENTICATE, 0, 2, 2, SaslAuthenticateRequestData::new, new SaslAuthenticate()),
                Api.of(48, 0, 1, 1, DescribeClientQuotasRequestData::new, new DescribeClientQuotas(core)),
                Api.of(49, 0, 1, 1, AlterClientQuotasRequestData::new, new AlterClientQuotas(core)),
                Api.of(50, 0, 0, 0, DescribeUserScramCredentialsRequestData::new, new DescribeScramCredentials(core)),
                Api.of(51, 0, 0, 0, AlterUserScramCredentialsRequestData::new, new AlterScramCredentials(core)));
    }
}
