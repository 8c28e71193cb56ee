package io.millrace.broker.core;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.clean.Erasures;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.group.GroupCore;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.manage.Management;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.produce.JointRecords;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.quota.QuotaAdmin;
import io.millrace.broker.settings.ClusterSettings;
import io.millrace.broker.transaction.NativeTransactions;
import io.millrace.broker.transaction.TransactionCoordinator;
import io.millrace.broker.verify.Verification;

/** The parts of the broker's core that front-ends use. */
public record Core(
        MetadataShard metadata,
        Partitions partitions,
        LocalShards localShards,
        NamespaceAdmin namespaces,
        ClusterSettings settings,
        Topics topics,
        ProducerIds producerIds,
        Appends appends,
        PlainRecords plainRecords,
        JointRecords jointRecords,
        Fetches fetches,
        GroupCore groups,
        QueueCore queues,
        TransactionCoordinator transactions,
        NativeTransactions nativeTransactions,
        Admission admission,
        QuotaAdmin quotas,
        Verification verification,
        Erasures erasures,
        Management management,
        Logins logins,
        ClientLogins clientLogins,
        UnreadyClients unready) {}
