package io.millrace.broker.rpc.transport;

import com.google.protobuf.ByteString;
import io.millrace.broker.admission.Grant;

/**
 * A complete request that is not parsed yet.
 *
 * @param grant covers the bytes, the parsed form and the work for it
 */
record AdmittedRequest(ByteString bytes, Grant grant) {}
