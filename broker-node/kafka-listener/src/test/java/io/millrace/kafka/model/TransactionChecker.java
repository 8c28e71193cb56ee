package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;
import static io.millrace.kafka.model.ModelTopic.NEW_OUTPUT;
import static io.millrace.kafka.model.ModelTopic.OUTPUT;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.replication.Isolation;
import io.millrace.replication.read.TransactionReads;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants;
import io.millrace.replication.state.transaction.TransactionCommand.ParticipantsAdded;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingOffsets;
import io.millrace.replication.state.transaction.TransactionCommand.TransactionChanged;
import io.millrace.replication.write.SteppedShard;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;

/** Follows the committed entries and the answers to clients, and checks them against the state of the shards. */
final class TransactionChecker {
    private final Simulation simulation;
    private final ModelCluster cluster;
    private final Map<String, Transaction.State> outcomes = new HashMap<>();
    private final Map<String, String> namesByEpoch = new HashMap<>();
    private final Set<String> acknowledged = new TreeSet<>();
    private final Set<String> denied = new TreeSet<>();
    private final Map<ModelTopic, Long> stableOffsets = new EnumMap<>(ModelTopic.class);

    /** The offsets of the group without members, in the order in which its shard has accepted them. */
    private final List<Long> sharedOffsets = new ArrayList<>();

    /** The stored generation of the group with members, when each of its offsets was first written. */
    private final Map<WrittenOffset, Integer> generations = new HashMap<>();

    private int sharedIndex = -1;
    private int storedGeneration;

    private record WrittenOffset(ProducerEpoch producer, long offset) {}

    TransactionChecker(Simulation simulation, ModelCluster cluster) {
        this.simulation = simulation;
        this.cluster = cluster;
    }

    static String name(String id, long number) {
        return id + number;
    }

    /** Names the transaction of a producer that takes a new epoch for each one, and never learns its number. */
    static String name(ProducerEpoch producer) {
        return producer.producerId() + "/" + producer.epoch();
    }

    /** Returns the value of the record that a transaction writes for an input. */
    static String value(String transaction, long input) {
        return transaction + " " + input;
    }

    void reported(String transaction, boolean isCommitted) {
        simulation.log(transaction, "is reported as", isCommitted ? "committed" : "not committed");
        (isCommitted ? acknowledged : denied).add(transaction);
    }

    /** Checks a commit of an offset that the group coordinator has accepted from a member of some generation. */
    void offsetAccepted(ProducerEpoch producer, long offset, int generation) {
        int current = generations.getOrDefault(new WrittenOffset(producer, offset), generation);
        simulation.check(current <= generation, Invariant.ZOMBIE, "generation", generation, "wrote in", current);
    }

    void applied(EntryHeader header, EntryResult result) {
        for (int i = 0; i < header.commands().size(); i++) {
            applied(header.commands().get(i), result.results().get(i));
        }
        for (ModelTopic topic : List.of(OUTPUT, NEW_OUTPUT)) {
            long stable = cluster.status(topic).lastStableOffset();
            Long before = stableOffsets.put(topic, stable);
            simulation.check(before == null || before <= stable, Invariant.STABLE, "the last stable offset fell");
        }
        int index = sharedOffsets.lastIndexOf(offset(ModelGroup.SHARED));
        simulation.check(index >= sharedIndex, Invariant.ORDER, "an earlier offset replaced a later one");
        sharedIndex = index;
    }

    private void applied(ShardCommand<?> command, CommandResult result) {
        simulation.log(command, "returns", result);
        if (result instanceof TransactionChanged changed
                && changed.transaction().state().isPrepared()) {
            Transaction decided = changed.transaction();
            String name = name(decided.id(), decided.last().number());
            simulation.check(outcomes.put(name, decided.state()) == null, Invariant.OUTCOME, name, "was decided twice");
        } else if (command instanceof AddParticipants add && result instanceof ParticipantsAdded added) {
            namesByEpoch.put(name(add.producer()), name(add.id(), added.number()));
        } else if (command instanceof PutPendingOffsets put
                && result instanceof ShardCommand.PositionsStored stored
                && !stored.isOvertaken()) {
            long offset = put.offsets().positions().get(0).position();
            if (put.group().equals(ModelGroup.SHARED.id())) {
                sharedOffsets.add(offset);
            } else {
                generations.putIfAbsent(new WrittenOffset(put.producer(), offset), storedGeneration);
            }
        } else if (command instanceof ShardCommand.PutMembers put
                && put.group().equals(ModelGroup.COPIERS.id())
                && result instanceof ShardCommand.GroupChanged) {
            storedGeneration = put.generation();
        }
    }

    private boolean isCommitted(String name) {
        return outcomes.get(namesByEpoch.getOrDefault(name, name)) == Transaction.State.PREPARE_COMMIT;
    }

    long offset(ModelGroup group) {
        Position position = group.positionIn(cluster.shard(INPUT));
        return position == null ? 0 : position.offset();
    }

    /** Returns the inputs that a reader of committed records finds. */
    @CanIgnoreReturnValue
    List<Long> read(ModelTopic topic) {
        Shard shard = cluster.shard(topic);
        simulation.check(
                !shard.transactions().hasWrongStableOffset(cluster.status(topic).handle()),
                Invariant.STABLE,
                "wrong last stable offset");
        List<Long> inputs = new ArrayList<>();
        for (String value :
                SteppedShard.values(shard, topic.partition(), Isolation.COMMITTED, 1 + simulation.below(1_000))) {
            int space = value.indexOf(' ');
            simulation.check(isCommitted(value.substring(0, space)), Invariant.ISOLATION, "read", value);
            inputs.add(Long.parseLong(value.substring(space + 1)));
        }
        return inputs;
    }

    void checkAtRest() {
        for (int id : ModelCluster.IDS) {
            TransactionReads reads = cluster.leader(id).shard().transactions();
            simulation.check(reads.active().isEmpty(), Invariant.HANGING, "at the coordinator");
            simulation.check(
                    reads.participations(null, 1_000).stream()
                            .noneMatch(row -> row.state().isOpen()),
                    Invariant.HANGING,
                    "in a partition");
        }
        acknowledged.forEach(
                name -> simulation.check(isCommitted(name), Invariant.ACKNOWLEDGED, name, "was not committed"));
        denied.forEach(name -> simulation.check(!isCommitted(name), Invariant.DENIED, name, "was committed"));
        Position position = ModelGroup.COPIERS.positionIn(cluster.shard(INPUT));
        simulation.check(position == null || position.pending().isEmpty(), Invariant.HANGING, "a pending offset");
    }

    /** Checks an output of the group, and returns the number of inputs that it has copied. */
    long checkCopy(ModelTopic output) {
        long copied = offset(ModelGroup.COPIERS);
        List<Long> inputs = read(output);
        simulation.check(
                inputs.equals(LongStream.range(0, copied).boxed().toList()),
                Invariant.ONCE,
                copied,
                "inputs became",
                inputs);
        return copied;
    }
}
