/** The interface of an object store, and its implementation in a directory. */
@NullMarked
package io.millrace.objects.store;

import org.jspecify.annotations.NullMarked;
