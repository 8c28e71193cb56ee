/** Users, tokens and rules, and the check whether a caller may do what it requests. */
@NullMarked
package io.millrace.broker.access;

import org.jspecify.annotations.NullMarked;
