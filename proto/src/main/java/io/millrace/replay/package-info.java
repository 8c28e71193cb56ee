/** Bookmarks, and the offsets that a replay reads. The Java client and the broker's streams share these rules. */
@NullMarked
package io.millrace.replay;

import org.jspecify.annotations.NullMarked;
