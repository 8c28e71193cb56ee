package io.millrace.amqp.manage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import org.junit.jupiter.api.Test;

class BlockingCallsTest {
    private static ErrorCode codeOf(AmqpException refusal) {
        return assertThrows(
                        FaultException.class,
                        () -> BlockingCalls.translating("", () -> {
                            throw refusal;
                        }))
                .fault()
                .code();
    }

    @Test
    void theCodeDoesNotDependOnTheText() {
        assertThat(codeOf(AmqpException.unsupported("the type 'cluster finalize'", "use another")))
                .isEqualTo(ErrorCode.INVALID_CONFIG);
        assertThat(codeOf(AmqpException.notFinalized("this argument"))).isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
    }
}
