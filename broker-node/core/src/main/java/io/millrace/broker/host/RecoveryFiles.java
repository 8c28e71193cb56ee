package io.millrace.broker.host;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.StringValue;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.output.AtomicFile;
import io.millrace.protocol.Faults;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The files of a data directory that record the recovery of a lost majority. All but the plan are {@link CheckedText},
 * and are durable when a method returns. Faults: DIRECTORY_NOT_WRITABLE, DAMAGED_DIRECTORY, NEWER_FORMAT.
 *
 * <ul>
 * <li>{@code recovery} is the journal of a recovery that has begun. It becomes {@code recovery.done}, which the next start
 *     deletes.
 * <li>{@code recovery-ID.txt} is the plan as the operator has seen it. It is never deleted.
 * <li>{@code recovery-ID.notice} is the summary of that plan, until a start has reported it.
 * <li>{@code lost-brokers} lists the data directories that the recovery has replaced.
 * <li>{@code fenced} marks such a directory, once its broker has learned of that.
 * </ul>
 */
public record RecoveryFiles(Path root) {
    private static final int FORMAT = 1;
    private static final String JOURNAL = "recovery";
    private static final String DONE = "recovery.done";
    private static final String RECORD = "recovery-";
    private static final String NOTICE = ".notice";
    private static final String LOST = "lost-brokers";
    private static final String FENCED = "fenced";
    private static final String BROKER = "broker-";

    /** Returns a message as the text of a journal or report. */
    public static String text(MessageLite message) {
        return CheckedText.of(
                List.of("format=" + FORMAT, "content=" + Base64.getEncoder().encodeToString(message.toByteArray())));
    }

    /** Reads a file with the {@link #text} of a message. */
    public static <T> T read(Path file, Parser<T> parser) {
        try {
            return parser.parseFrom(Base64.getDecoder().decode(values(file).getOrDefault("content", "")));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw CheckedText.damaged(file.toString());
        }
    }

    private static Map<String, String> values(Path file) {
        try {
            return CheckedText.parse(Files.readString(file), FORMAT, file.toString());
        } catch (IOException e) {
            throw Faults.failed(ErrorCode.DAMAGED_DIRECTORY, file.toString(), "Cannot read the file: " + e, e);
        }
    }

    /** Returns the input of a recovery that has begun and not ended; null if there is none. */
    public @Nullable RecoveryInput unfinished() {
        return journal(JOURNAL);
    }

    /** Returns the input of a recovery that has ended since the broker last started; null if there is none. */
    public @Nullable RecoveryInput finished() {
        return journal(DONE);
    }

    private @Nullable RecoveryInput journal(String name) {
        return Files.exists(root.resolve(name)) ? read(root.resolve(name), RecoveryInput.parser()) : null;
    }

    /** Keeps a broker from starting until {@link #finish}. */
    public void begin(RecoveryInput input) {
        write(JOURNAL, text(input));
    }

    public void finish() {
        try {
            AtomicFile.rename(root.resolve(JOURNAL), root.resolve(DONE));
        } catch (IOException e) {
            throw unwritable(DONE, e);
        }
    }

    /** Returns the name of the file with the text of a plan. */
    public static String planFile(String plan) {
        return RECORD + plan + ".txt";
    }

    /**
     * Stores the text of a plan, unless an interrupted attempt has done so.
     *
     * @param notice one line, for {@link #reportNotices}
     */
    public void record(String plan, List<String> lines, String notice) {
        if (!Files.exists(root.resolve(planFile(plan)))) {
            write(planFile(plan), String.join("\n", lines) + "\n");
        }
        write(RECORD + plan + NOTICE, text(StringValue.of(notice)));
    }

    /** Reports each recovery that no start has reported yet. After a crash, a notice may be reported twice. */
    public void reportNotices(Consumer<String> reporter) {
        try (DirectoryStream<Path> notices = Files.newDirectoryStream(root, RECORD + "*" + NOTICE)) {
            for (Path notice : notices) {
                reporter.accept(read(notice, StringValue.parser()).getValue());
                Files.delete(notice);
            }
        } catch (IOException e) {
            throw unwritable(RECORD + "*" + NOTICE, e);
        }
    }

    /** Returns the incarnations of the lost data directories, by broker. */
    public Map<Integer, Integer> lostDirectories() {
        Path file = root.resolve(LOST);
        Map<Integer, Integer> lost = new TreeMap<>();
        if (Files.exists(file)) {
            values(file).forEach((key, value) -> {
                if (key.startsWith(BROKER)) {
                    lost.put(Integer.valueOf(key.substring(BROKER.length())), Integer.valueOf(value));
                }
            });
        }
        return lost;
    }

    public void addLostDirectories(Map<Integer, Integer> added) {
        Map<Integer, Integer> lost = lostDirectories();
        lost.putAll(added);
        List<String> lines = new ArrayList<>(List.of("format=" + FORMAT));
        lost.forEach((broker, incarnation) -> lines.add(BROKER + broker + "=" + incarnation));
        write(LOST, CheckedText.of(lines));
    }

    /** Records that the cluster has replaced this directory, so that no broker starts on it again. */
    public void fence() {
        write(FENCED, CheckedText.of(List.of("format=" + FORMAT)));
    }

    void checkNotFenced() {
        if (Files.exists(root.resolve(FENCED))) {
            throw Faults.failed(
                    ErrorCode.STALE_BROKER,
                    root.toString(),
                    "This data directory is outdated: the cluster has continued without it. Start the broker with an"
                            + " empty data directory. To save the records of this one, run: millrace inspect " + root
                            + " --export TOPIC");
        }
    }

    void beforeStart() {
        checkNotFenced();
        if (Files.exists(root.resolve(JOURNAL))) {
            throw Faults.failed(
                    ErrorCode.DAMAGED_DIRECTORY,
                    root.toString(),
                    "The recovery of this data directory was interrupted. To complete it, run: millrace cluster recover "
                            + root);
        }
        try {
            if (Files.deleteIfExists(root.resolve(DONE))) {
                DataDirectory.force(root);
            }
        } catch (IOException e) {
            throw unwritable(DONE, e);
        }
    }

    private void write(String name, String text) {
        try {
            AtomicFile.replace(root.resolve(name), text);
        } catch (IOException e) {
            throw unwritable(name, e);
        }
    }

    private FaultException unwritable(String name, IOException cause) {
        return Faults.failed(
                ErrorCode.DIRECTORY_NOT_WRITABLE,
                root.toString(),
                "Cannot write the file " + name + ": " + cause,
                cause);
    }
}
