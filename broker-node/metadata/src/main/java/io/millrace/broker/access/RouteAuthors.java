package io.millrace.broker.access;

import com.google.common.base.Splitter;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Streams;
import io.millrace.broker.access.Access.QueueSource;
import io.millrace.broker.name.Namespace;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether the author of a dead-letter route may write to the topic that the route leads to. The default exchange
 * finds a queue by its name, so the topic may differ from the one that was checked at the declaration. If the author is
 * not known, the route needs the rights of every user who could have created it. The creator of the target has chosen
 * the topic, and so counts as an author of every route to it, including bindings. Pure.
 */
public final class RouteAuthors {
    private static final char SEPARATOR = '\n';

    private final Access access;
    private final AccessImage image;
    private final boolean hasProvider;
    private final Route route;

    /** Where the exchange of a route comes from. */
    public enum Origin {
        ARGUMENTS,
        POLICY
    }

    /**
     * A route from one queue through the default exchange to another.
     *
     * @param declarer the result of {@link #declarer} for the source queue; empty if unknown
     * @param hasPolicyKey a policy sets the routing key
     * @param topic the topic that the target queue exposes
     */
    public record Route(
            Namespace namespace,
            String source,
            String declarer,
            Origin origin,
            boolean hasPolicyKey,
            String target,
            QueueSource topic) {
        /** Returns a binding, whose own author is checked as the caller. */
        public static Route binding(Namespace namespace, String target, QueueSource topic) {
            return new Route(namespace, "", Access.LOCAL_ADMINISTRATOR, Origin.ARGUMENTS, false, target, topic);
        }
    }

    /** @param hasProvider users of an identity provider can log in. They are not stored, and may have any roles */
    public RouteAuthors(Access access, boolean hasProvider, Route route) {
        this.access = access;
        this.image = access.image().get();
        this.hasProvider = hasProvider;
        this.route = route;
    }

    /** Returns the text that identifies a caller as the declarer of a queue. It is part of the storage format. */
    public static String declarer(Caller caller) {
        return caller.isAdministrator()
                ? Access.LOCAL_ADMINISTRATOR
                : caller.user()
                        + SEPARATOR
                        + caller.address()
                        + SEPARATOR
                        + caller.login().credential().certificateSubject();
    }

    /** Returns the user and the roles of a possible author who may not write to the topic, if there is one. */
    public Optional<String> refused() {
        if (route.topic().creator() == QueueCreator.READER) {
            return Optional.of("the creator of that queue");
        }
        Stream<Principal> ofArguments = route.origin() == Origin.ARGUMENTS ? declarers() : Stream.of();
        Stream<Principal> ofPolicy =
                route.origin() == Origin.POLICY || route.hasPolicyKey() ? all(this::maySetPolicy) : Stream.of();
        boolean isCreatorUnknown = route.topic().creator() == QueueCreator.UNKNOWN
                && route.topic().group().isEmpty();
        Stream<Principal> ofTarget = isCreatorUnknown ? creators() : Stream.of();
        return Streams.concat(ofArguments, ofPolicy, ofTarget)
                .filter(author -> !rights(author).mayWriteThrough(Resource.queue(route.target()), route.topic()))
                .findFirst()
                .map(author -> String.join(
                        " and ",
                        author.subjects().stream()
                                .filter(subject -> !subject.equals(Rule.ANY)
                                        || author.subjects().size() == 1)
                                .sorted()
                                .toList()));
    }

    private Stream<Principal> declarers() {
        if (route.declarer().equals(Access.LOCAL_ADMINISTRATOR)) {
            return Stream.of();
        }
        List<String> parts = Splitter.on(SEPARATOR).limit(3).splitToList(route.declarer());
        if (parts.size() < 3) {
            return all(this::mayDeclare);
        }
        User user = image.user(parts.get(0));
        if (user != null && user.isAdministrator()) {
            return Stream.of();
        }
        Principal known = user == null
                ? new Principal(Set.of(Rule.ANY, "user:" + parts.get(0)), parts.get(1))
                : Principal.of(user, parts.get(1), new Credential.Checked("", parts.get(2)));
        boolean areRolesKnown = user != null && user.method() != User.Method.OIDC;
        return areRolesKnown ? Stream.of(known) : Stream.concat(Stream.of(known), all(this::mayDeclare));
    }

    /** Returns the users who could have created the target queue on its topic. */
    private Stream<Principal> creators() {
        Resource topic = Resource.topic(route.topic().topic());
        return all(user -> may(user, Operation.CREATE, Resource.queue(route.target())))
                .filter(user -> rights(user).decide(Operation.READ, topic).isAllowed());
    }

    private boolean mayDeclare(Principal user) {
        Resource source = Resource.queue(route.source());
        return may(user, Operation.CREATE, source)
                && may(user, Operation.READ, source)
                && may(user, Operation.WRITE, Resource.queue(route.target()));
    }

    /** A DENY for a topic prevents a policy with a routing key, but may be newer than the policy. */
    private boolean maySetPolicy(Principal user) {
        return may(user, Operation.ALTER, Resource.EVERY_QUEUE)
                && may(user, Operation.READ, Resource.EVERY_QUEUE)
                && may(user, Operation.WRITE, Resource.queue(route.target()))
                && (!route.hasPolicyKey()
                        || image.rules().hasAllow(user, Operation.WRITE, route.namespace(), Resource.EVERY_TOPIC));
    }

    private boolean may(Principal user, Operation operation, Resource resource) {
        return image.rules()
                .decide(user, operation, route.namespace(), resource)
                .isAllowed();
    }

    private UserRights rights(Principal user) {
        return new UserRights(access, image.rules(), user, route.namespace());
    }

    /** Returns the users who have a right, at each address and with each certificate that a rule distinguishes. */
    private Stream<Principal> all(Predicate<Principal> hasRight) {
        SetMultimap<String, String> addresses = HashMultimap.create();
        SetMultimap<String, String> certificates = HashMultimap.create();
        for (Rule rule : image.storedRules()) {
            if (rule.namespace().equals(route.namespace()) && RuleMarker.of(rule) == null) {
                addresses.put(rule.subject(), rule.address());
                CertificateName name = CertificateName.in(rule);
                if (name != null) {
                    certificates.put(name.user(), name.text());
                    addresses.put("user:" + name.user(), rule.address());
                }
            }
        }
        Stream<Principal> stored = image.users().values().stream()
                .filter(user -> !user.isAdministrator())
                .flatMap(user -> Stream.concat(Stream.of(""), certificates.get(user.name()).stream())
                        .map(certificate -> Principal.of(user, "", new Credential.Checked("", certificate))));
        if (!hasProvider) {
            return stored.flatMap(user -> atAddresses(user, addresses)).filter(hasRight);
        }
        // A user of the provider may get the right from one subject, and the rules for the topic from another.
        List<Principal> external = new TreeSet<>(addresses.keySet())
                .stream()
                        .filter(this::isExternal)
                        .map(subject -> new Principal(Set.copyOf(List.of(Rule.ANY, subject)), ""))
                        .flatMap(user -> atAddresses(user, addresses))
                        .toList();
        List<Principal> ofTopic = external.stream().filter(this::hasTopicRule).toList();
        return Stream.concat(
                stored.flatMap(user -> atAddresses(user, addresses)).filter(hasRight),
                external.stream()
                        .filter(hasRight)
                        .flatMap(user -> Stream.concat(
                                Stream.of(user), ofTopic.stream().flatMap(other -> joined(user, other)))));
    }

    private boolean isExternal(String subject) {
        User user = subject.startsWith("user:") ? image.user(subject.substring("user:".length())) : null;
        return user == null || (user.method() == User.Method.OIDC && !user.isAdministrator());
    }

    private boolean hasTopicRule(Principal user) {
        Resource topic = Resource.topic(route.topic().topic());
        return Stream.of(Operation.READ, Operation.WRITE)
                .anyMatch(operation -> rights(user).decide(operation, topic).decisive() != null);
    }

    /** Returns a user with the subjects of both, unless they are different users. */
    private static Stream<Principal> joined(Principal one, Principal other) {
        Set<String> subjects = new HashSet<>(one.subjects());
        subjects.addAll(other.subjects());
        String address = one.address().equals(Rule.ANY) ? other.address() : one.address();
        return subjects.stream().filter(name -> name.startsWith("user:")).count() > 1
                ? Stream.of()
                : Stream.of(new Principal(subjects, address));
    }

    private static Stream<Principal> atAddresses(Principal user, SetMultimap<String, String> addresses) {
        return user.subjects().stream()
                .flatMap(subject -> addresses.get(subject).stream())
                .distinct()
                .map(address -> new Principal(user.subjects(), address, false, user.commonName(), user.certificate()));
    }
}
