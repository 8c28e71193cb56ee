/** The objects of a backup, as docs/reference/backup-format.md defines them. */
@NullMarked
package io.millrace.objects.format;

import org.jspecify.annotations.NullMarked;
