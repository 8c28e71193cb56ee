package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.management.ChangeImpact;
import java.util.List;
import org.junit.jupiter.api.Test;

class PolicyImportTest {
    private static final Namespace SHOP = new Namespace("shop");
    private static final ChangeImpact UNCOUNTED = new ChangeImpact(1, 0, 0, false, List.of());

    @Test
    void droppedAndDeadLetteredMessagesCountAsRemoved() {

        assertThat(PolicyImport.countRemoved(SHOP, new ChangeImpact(1, 2, 3, true, List.of())))
                .isEqualTo(5);
    }

    @Test
    void aQueueThatStaysUnavailableIsNotTakenForEmpty() {
        assertThatThrownBy(() -> PolicyImport.countRemoved(SHOP, UNCOUNTED))
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE));
    }
}
