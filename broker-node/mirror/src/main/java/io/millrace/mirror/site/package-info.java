/** What a link does only with a Millrace source: it copies work queues, and continues a topic after a failback. */
@NullMarked
package io.millrace.mirror.site;

import org.jspecify.annotations.NullMarked;
