package io.millrace.kafka.wire;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.Apis;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests without effect to this broker's own listener after the start. Otherwise the classes of the protocol
 * are loaded with the first client, which may have lost its broker and be in a hurry: on a busy machine that takes a
 * second. Runs on a thread of its own, and never fails.
 */
public final class WarmUp implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);
    private static final int ROUNDS = 5;
    private static final int TIMEOUT_MILLIS = 10_000;

    private final Apis apis;
    private final InetSocketAddress listener;

    /** @param listener a wildcard address stands for the loopback interface */
    public WarmUp(Apis apis, InetSocketAddress listener) {
        this.apis = apis;
        this.listener = listener.getAddress() == null || listener.getAddress().isAnyLocalAddress()
                ? new InetSocketAddress(InetAddress.getLoopbackAddress(), listener.getPort())
                : listener;
    }

    @Override
    public void run() {
        try (Socket socket = new Socket()) {
            socket.connect(listener, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (int round = 0; round < ROUNDS; round++) {
                for (ApiMessage request : requests()) {
                    Api api = apis.get(request.apiKey());
                    if (api != null) {
                        socket.getOutputStream().write(frame(api, request));
                        in.skipNBytes(in.readInt());
                    }
                }
                TimeUnit.MILLISECONDS.sleep(20); // in favour of the other work of a start
            }
        } catch (IOException e) {
            LOG.debug("Failed to warm up the Kafka listener", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns requests that change nothing: no topic and no group has an empty name. */
    private static List<ApiMessage> requests() {
        TopicProduceData topic = new TopicProduceData().setPartitionData(List.of(new PartitionProduceData()));
        return List.of(
                new ApiVersionsRequestData(),
                new MetadataRequestData().setTopics(null),
                new ProduceRequestData()
                        .setAcks((short) -1)
                        .setTopicData(
                                new TopicProduceDataCollection(List.of(topic).iterator())),
                new FetchRequestData(),
                new ListOffsetsRequestData(),
                new FindCoordinatorRequestData().setCoordinatorKeys(List.of("")),
                new JoinGroupRequestData(),
                new SyncGroupRequestData(),
                new HeartbeatRequestData(),
                new OffsetCommitRequestData(),
                new OffsetFetchRequestData());
    }

    private static byte[] frame(Api api, ApiMessage request) {
        short version = api.highest();
        short headerVersion = api.requestHeaderVersion(version);
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(api.key())
                .setRequestApiVersion(version)
                .setClientId("");
        ObjectSerializationCache cache = new ObjectSerializationCache();
        int size = header.size(cache, headerVersion) + request.size(cache, version);
        ByteBuffer frame = ByteBuffer.allocate(4 + size).putInt(size);
        ByteBufferAccessor writer = new ByteBufferAccessor(frame);
        header.write(writer, cache, headerVersion);
        request.write(writer, cache, version);
        return frame.array();
    }
}
