/** This broker as a member of a cluster: how it joins, follows the metadata, registers, and balances leadership. */
@NullMarked
package io.millrace.broker.member;

import org.jspecify.annotations.NullMarked;
