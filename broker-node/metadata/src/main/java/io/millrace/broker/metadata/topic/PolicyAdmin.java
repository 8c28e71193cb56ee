package io.millrace.broker.metadata.topic;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.PolicyChanges;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.PolicyKey;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.PolicyTarget;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.PolicyCommand;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.protocol.Faults;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists and changes the policies of the caller's namespace. A pattern can match names that do not exist yet, so a change
 * needs the rights for all queues or exchanges. Thread safe; changes block.
 */
public record PolicyAdmin(MetadataShard metadata) {
    private static final Logger LOG = LoggerFactory.getLogger(PolicyAdmin.class);

    /**
     * The result that a change would have.
     *
     * @param changed the topics whose queues would get other policies, as they would then be
     */
    public record Preview(ClusterImage before, List<Topic> changed) {}

    /** Returns the policies whose possible targets the caller may all describe, by kind and name. */
    public List<PolicyDefinition> list(Caller caller) {
        return stored(caller).all().stream()
                .filter(policy -> isVisible(caller, policy))
                .map(StoredPolicy::definition)
                .sorted(Comparator.comparing(PolicyDefinition::kind).thenComparing(PolicyDefinition::name))
                .toList();
    }

    public Optional<PolicyDefinition> get(Caller caller, Kind kind, String name) {
        return stored(caller)
                .get(kind, name)
                .filter(policy -> isVisible(caller, policy))
                .map(StoredPolicy::definition);
    }

    /** Creates or replaces a policy, and returns whether it is new. */
    public boolean put(Caller caller, PolicyDefinition wanted) {
        boolean isNew = stored(caller).get(wanted.kind(), wanted.name()).isEmpty();
        putAll(caller, List.of(wanted));
        return isNew;
    }

    /** Creates or replaces policies in one step, so that no queue is ever subject to only some of them. */
    public void putAll(Caller caller, List<PolicyDefinition> wanted) {
        PolicySet policies =
                PolicySet.EMPTY.withAll(wanted.stream().map(StoredPolicy::of).toList());
        policies.all().stream()
                .map(policy -> authorize(caller, Operation.ALTER, policy))
                .reduce(Change::and)
                .ifPresent(change -> change.run(() -> {
                    var _ = previewPut(caller, wanted);
                    metadata.namespaces()
                            .changePolicies(
                                    caller.namespace(),
                                    PolicyCommand.newBuilder().setPut(policies.row(caller.namespace())));
                    policies.all()
                            .forEach(policy -> metadata.changeLog(LOG)
                                    .info("Set {} {}", policy.kind().text(), caller.qualify(policy.name())));
                }));
    }

    /** Makes the checks of {@link #put} and returns its result, but stores nothing. The namespace need not exist. */
    public boolean check(Caller caller, PolicyDefinition wanted) {
        return previewPut(caller, List.of(wanted))
                .before()
                .policies(caller.namespace())
                .get(wanted.kind(), wanted.name())
                .isEmpty();
    }

    /** Checks some policies as {@link #put} does, and returns their joint result. */
    public Preview previewPut(Caller caller, List<PolicyDefinition> wanted) {
        ClusterImage image = metadata.image();
        List<StoredPolicy> policies = wanted.stream().map(StoredPolicy::of).toList();
        policies.forEach(policy -> authorize(caller, Operation.ALTER, policy));
        PolicySet after = image.policies(caller.namespace()).withAll(policies);
        return new Preview(image, PolicyChanges.preview(image, caller.namespace(), after));
    }

    /** Deletes a policy. Returns false if there is none that the caller can see. */
    public boolean delete(Caller caller, Kind kind, String name) {
        Optional<StoredPolicy> known = get(caller, kind, name).map(StoredPolicy::of);
        known.ifPresent(policy -> authorize(caller, Operation.DELETE, policy).run(() -> {
            var _ = previewDelete(caller, policy.definition());
            metadata.namespaces()
                    .changePolicies(
                            caller.namespace(), PolicyCommand.newBuilder().setRemove(policy.row()));
            metadata.changeLog(LOG).info("Deleted {} {}", kind.text(), caller.qualify(name));
        }));
        return known.isPresent();
    }

    /** Checks the deletion of a policy, and returns its result. Queues fall back to the next matching policy. */
    public Preview previewDelete(Caller caller, PolicyDefinition known) {
        var _ = authorize(caller, Operation.DELETE, StoredPolicy.of(known));
        ClusterImage image = metadata.image();
        return new Preview(
                image,
                PolicyChanges.preview(
                        image,
                        caller.namespace(),
                        image.policies(caller.namespace()).without(known.kind(), known.name())));
    }

    /** Returns {@code classic} or {@code quorum}. */
    public String defaultQueueType(Caller caller) {
        return stored(caller).hasQuorumDefault() ? "quorum" : "classic";
    }

    /** Sets the type of the queues that are later declared without one. Only administrators may change it. */
    public void setDefaultQueueType(Caller caller, String type) {
        if (!type.equals("classic") && !type.equals("quorum")) {
            throw Faults.failed(
                    type.equals("stream") ? ErrorCode.INVALID_CONFIG : ErrorCode.INVALID_REQUEST,
                    caller.namespace().resource(),
                    "The default queue type must be classic or quorum.");
        }
        if (!type.equals(defaultQueueType(caller))) {
            caller.administer(Operation.ALTER, Resource.namespace(caller.namespace()), false)
                    .with("default_queue_type=" + type)
                    .run(() -> metadata.namespaces()
                            .changePolicies(
                                    caller.namespace(),
                                    PolicyCommand.newBuilder().setSetQuorumDefault(type.equals("quorum"))));
        }
    }

    private PolicySet stored(Caller caller) {
        return metadata.image().policies(caller.namespace());
    }

    private static boolean isVisible(Caller caller, StoredPolicy policy) {
        return scope(policy).stream().allMatch(all -> caller.may(Operation.DESCRIBE, all));
    }

    private static List<Resource> scope(StoredPolicy policy) {
        if (!policy.appliesTo(PolicyTarget.EXCHANGE)) {
            return List.of(Resource.EVERY_QUEUE);
        }
        return policy.definition().applyTo().equals("exchanges")
                ? List.of(Resource.EVERY_TOPIC)
                : List.of(Resource.EVERY_QUEUE, Resource.EVERY_TOPIC);
    }

    /** Checks the rights for a policy and for the one that it replaces. */
    private Change authorize(Caller caller, Operation operation, StoredPolicy policy) {
        Change change = caller.administer(
                operation,
                Resource.administered(StoredPolicy.resource(policy.kind(), policy.name())),
                policy.kind() == Kind.POLICY);
        checkRights(caller, policy);
        stored(caller).get(policy.kind(), policy.name()).ifPresent(replaced -> checkRights(caller, replaced));
        return change.with(policy.toString());
    }

    /** Any policy can remove messages, if only by displacing another one. So it needs READ, as a purge does. */
    private static void checkRights(Caller caller, StoredPolicy policy) {
        for (Resource all : scope(policy)) {
            require(caller, Operation.ALTER, all);
            require(caller, Operation.READ, all);
        }
        if (policy.get(PolicyKey.EXPIRES) != null) {
            require(caller, Operation.DELETE, Resource.EVERY_QUEUE);
        }
        for (PolicyKey key : List.of(PolicyKey.DEAD_LETTER_EXCHANGE, PolicyKey.ALTERNATE_EXCHANGE)) {
            if (policy.get(key) instanceof String exchange && !exchange.isEmpty()) {
                require(caller, Operation.WRITE, Resource.topic(exchange));
            }
        }
        Object exchange = policy.get(PolicyKey.DEAD_LETTER_EXCHANGE);
        Object key = policy.get(PolicyKey.DEAD_LETTER_ROUTING_KEY);
        if (key instanceof String queue) {
            // The key also redirects the queues that name an exchange themselves, which may be any.
            require(caller, Operation.WRITE, Resource.queue(queue));
            require(caller, Operation.WRITE, Resource.EVERY_TOPIC);
        } else if ("".equals(exchange)) {
            require(caller, Operation.WRITE, Resource.EVERY_QUEUE);
        }
    }

    private static void require(Caller caller, Operation operation, Resource resource) {
        if (!caller.mayOrReport(operation, resource)) {
            throw Faults.failed(
                    ErrorCode.NOT_AUTHORIZED,
                    resource.path(),
                    "Changing this policy requires the " + operation + " permission on " + resource + ".");
        }
    }
}
