package io.millrace.management;

/** The namespaces that an export or an import of definitions covers. */
public enum DefinitionsScope {
    /** One namespace per virtual host. Items without a virtual host are imported into the caller's namespace. */
    CLUSTER,
    /** Only the caller's namespace. */
    NAMESPACE
}
