/** The operations of management tools, independent of their protocol: clients, exchanges, queues and definitions. */
@NullMarked
package io.millrace.broker.manage;

import org.jspecify.annotations.NullMarked;
