/** Tests of TLS, logins and access rules. */
@NullMarked
package io.millrace.it.security;

import org.jspecify.annotations.NullMarked;
