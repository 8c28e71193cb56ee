/** The object store of a broker, and the repositories in it. */
@NullMarked
package io.millrace.tiered.repository;

import org.jspecify.annotations.NullMarked;
