/** The comparison of the broker settings that must have the same value in the whole cluster. */
@NullMarked
package io.millrace.broker.settings;

import org.jspecify.annotations.NullMarked;
