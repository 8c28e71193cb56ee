/** Shows administrators what the object store contains, and whether it works. */
@NullMarked
package io.millrace.tiered.admin;

import org.jspecify.annotations.NullMarked;
