package io.millrace.broker.name;

/** How errors name a group. */
public final class GroupName {
    private GroupName() {}

    public static String resource(String group) {
        return "group/" + group;
    }

    /** Errors name a group without its namespace, which is the caller's own. */
    public static String resource(QualifiedName group) {
        return resource(group.name());
    }
}
