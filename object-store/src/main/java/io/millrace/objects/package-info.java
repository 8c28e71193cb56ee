/** Opens the object store that the settings of a broker name. */
@NullMarked
package io.millrace.objects;

import org.jspecify.annotations.NullMarked;
