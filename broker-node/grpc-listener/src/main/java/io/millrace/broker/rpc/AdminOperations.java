package io.millrace.broker.rpc;

import io.millrace.broker.admin.BalanceAdmin;
import io.millrace.broker.admin.BrokerChanges;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.ops.History;
import io.millrace.mirror.Mirroring;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.tiered.TieredStorage;

/** The administrative operations that the gRPC listener offers in addition to those of the core. */
public record AdminOperations(
        BrokerChanges brokerChanges,
        BalanceAdmin balance,
        TieredStorage tieredStorage,
        Mirroring mirroring,
        Messaging messaging,
        History history,
        SchemaRegistry schemas) {}
