package io.millrace.broker.peer;

import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.FirstVoter;
import io.millrace.internal.v1.FormedCluster;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts what brokers report about themselves to and from messages. Pure. */
final class MemberCodec {
    private MemberCodec() {}

    static io.millrace.internal.v1.Member encode(Member member) {
        Peer peer = member.peer();
        io.millrace.internal.v1.Member.Builder wire = io.millrace.internal.v1.Member.newBuilder()
                .setBroker(peer.broker())
                .setIncarnation(peer.incarnation())
                .setHost(peer.host())
                .setClusterPort(peer.clusterPort())
                .setRaftPort(peer.raftPort())
                .setPayloadPort(peer.payloadPort())
                .setDataShards(member.dataShards())
                .setFormats(member.formats())
                .setAutomaticShards(member.areShardsAutomatic())
                .setHasData(member.hasData())
                .setHasInitMarker(member.hasInitMarker())
                .setSecurity(encode(member.security()));
        UUID wanted = member.wantedCluster();
        if (wanted != null) {
            wire.setClusterId(IdBytes.of(wanted));
        }
        String objection = member.objection();
        if (objection != null) {
            wire.setObjection(objection);
        }
        member.seeds().forEach(seed -> wire.addSeeds(seed.toString()));
        Formation formation = member.formed();
        if (formation != null) {
            wire.setFormed(encode(formation));
        }
        return wire.build();
    }

    private static FormedCluster encode(Formation formation) {
        FormedCluster.Builder wire = FormedCluster.newBuilder()
                .setClusterId(IdBytes.of(formation.clusterId()))
                .setDataShards(formation.dataShards())
                .setFormats(formation.formats())
                .setSecurity(encode(formation.security()));
        formation.voters().forEach(voter -> wire.addVoters(encode(voter)));
        return wire.build();
    }

    static FirstVoter encode(Peer peer) {
        return FirstVoter.newBuilder()
                .setBroker(peer.broker())
                .setIncarnation(peer.incarnation())
                .setHost(peer.host())
                .setClusterPort(peer.clusterPort())
                .setRaftPort(peer.raftPort())
                .setPayloadPort(peer.payloadPort())
                .build();
    }

    static Peer decode(FirstVoter wire) {
        return new Peer(
                wire.getBroker(),
                wire.getIncarnation(),
                wire.getHost(),
                wire.getClusterPort(),
                wire.getRaftPort(),
                wire.getPayloadPort());
    }

    /** @throws IllegalArgumentException where the message is invalid */
    static Member decode(io.millrace.internal.v1.Member wire) {
        return new Member(
                new Peer(
                        wire.getBroker(),
                        wire.getIncarnation(),
                        wire.getHost(),
                        wire.getClusterPort(),
                        wire.getRaftPort(),
                        wire.getPayloadPort()),
                wire.getClusterId().isEmpty() ? null : IdBytes.id(wire.getClusterId()),
                wire.getSeedsList().stream().map(Address::parse).toList(),
                wire.getDataShards(),
                Math.max(Formats.FIRST, wire.getFormats()),
                decode(wire.getSecurity()),
                wire.hasFormed() ? decode(wire.getFormed()) : null,
                wire.getHasData(),
                wire.getObjection().isEmpty() ? null : wire.getObjection(),
                wire.getAutomaticShards(),
                wire.getHasInitMarker());
    }

    private static io.millrace.internal.v1.SecurityLevel encode(@Nullable SecurityLevel level) {
        if (level == null) {
            return io.millrace.internal.v1.SecurityLevel.SECURITY_LEVEL_NO_CERTIFICATE;
        }
        return switch (level) {
            case OPEN -> io.millrace.internal.v1.SecurityLevel.SECURITY_LEVEL_OPEN;
            case BROKERS -> io.millrace.internal.v1.SecurityLevel.SECURITY_LEVEL_BROKERS;
            case ALL -> io.millrace.internal.v1.SecurityLevel.SECURITY_LEVEL_ALL;
        };
    }

    private static @Nullable SecurityLevel decode(io.millrace.internal.v1.SecurityLevel wire) {
        return switch (wire) {
            case SECURITY_LEVEL_OPEN -> SecurityLevel.OPEN;
            case SECURITY_LEVEL_BROKERS -> SecurityLevel.BROKERS;
            case SECURITY_LEVEL_ALL -> SecurityLevel.ALL;
            case SECURITY_LEVEL_NO_CERTIFICATE -> null;
            case UNRECOGNIZED -> throw new IllegalArgumentException("unknown security level");
        };
    }

    private static Formation decode(FormedCluster wire) {
        SecurityLevel security = decode(wire.getSecurity());
        if (security == null) {
            throw new IllegalArgumentException("the cluster's security level is missing");
        }
        return new Formation(
                IdBytes.id(wire.getClusterId()),
                wire.getDataShards(),
                wire.getVotersList().stream().map(MemberCodec::decode).toList(),
                Math.max(Formats.FIRST, wire.getFormats()),
                security);
    }
}
