package io.millrace.broker.start;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Security;
import io.millrace.broker.login.AccessAdmin;
import io.millrace.broker.login.AccessRefusals;
import io.millrace.broker.login.AdminToken;
import io.millrace.broker.login.AuditLines;
import io.millrace.broker.login.AuditLog;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.PasswordChecks;
import io.millrace.broker.login.QueueStorage;
import io.millrace.broker.login.ScramUsers;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metrics.BrokerMetrics;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.time.Time;
import java.security.SecureRandom;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The part of the core that authenticates and authorizes clients, and writes the audit log. */
record Authentication(Logins logins, ClientLogins clientLogins, UnreadyClients unready) {
    private static final Logger LOG = LoggerFactory.getLogger(Authentication.class);

    static Authentication build(Host host, MetadataShard metadata, PasswordChecks passwords, PeriodicTasks tasks) {
        BrokerConfig config = Security.resolved(host.config(), host.tls().level());
        MetadataView view = host.view();
        Time time = host.environment().time();
        SecureRandom secrets = new SecureRandom();
        AuditLines lines = new AuditLines(host.directory().root(), config.audit());
        AuditLog audit = new AuditLog(
                host.brokerId(),
                time,
                lines,
                new AccessRefusals(host.sockets().refusals(), () -> view.image().access()));
        tasks.every("audit-repeats", Duration.ofSeconds(1), audit::writeRepeats);
        host.directory().recovery().reportNotices(notice -> {
            LOG.warn("{}", notice);
            audit.report(Caller.BROKER, Operation.ALTER, Resource.CLUSTER, Audit.Result.allowed(notice));
        });
        UnreadyClients unready = new UnreadyClients(config.tls().security(), time);
        QueueStorage storage = new QueueStorage(view::image);
        Access access =
                new Access(() -> view.image().access(), storage::queues, storage::sources, unready.counting(audit));
        AccessAdmin admin = new AccessAdmin(metadata, time, secrets);
        Logins logins = new Logins(
                config.tls().security(),
                access,
                AdminToken.create(secrets),
                admin,
                passwords,
                audit,
                time,
                config.oidc());
        ClientLogins clientLogins = new ClientLogins(
                logins,
                () -> view.image().access(),
                passwords,
                admin::cluster,
                new ScramUsers(metadata),
                audit,
                host.pendingLogins(),
                time,
                secrets);
        BrokerMetrics.authentication(host.metrics(), lines, logins, unready);

        Runnable revoke = () -> host.tls().peers().revoke(BrokerTransitions.revokedCertificates(view.image()));
        host.changes().onMetadata(revoke);
        revoke.run();
        return new Authentication(logins, clientLogins, unready);
    }
}
