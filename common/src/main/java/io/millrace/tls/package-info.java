/** Certificates and keys in PEM, and TLS with files that change while a process runs. */
@NullMarked
package io.millrace.tls;

import org.jspecify.annotations.NullMarked;
