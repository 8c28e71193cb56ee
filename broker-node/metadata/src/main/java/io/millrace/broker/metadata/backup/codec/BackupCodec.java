package io.millrace.broker.metadata.backup.codec;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Converts a {@link BackupState} to and from its row, and applies the commands of {@code backup_state.proto}. Pure. */
public final class BackupCodec {
    private BackupCodec() {}

    /** @throws io.millrace.error.FaultException the command is refused */
    public static BackupState apply(BackupState state, BackupCommand command) {
        return switch (command.getCommandCase()) {
            case REGISTER_URL ->
                state.withUrl(
                        command.getRegisterUrl().getBroker(),
                        command.getRegisterUrl().getUrl());
            case PUT_REPOSITORY ->
                state.writingTo(
                        IdBytes.id(command.getPutRepository().getId()),
                        command.getPutRepository().getReplaced());
            case BEGIN -> state.begin(begun(command.getBegin()));
            case TAKE_SNAPSHOT -> state.snapshot(command.getTakeSnapshot());
            case KEEP_FROM -> state.keepFrom(command.getKeepFrom());
            case FENCE ->
                state.fence(
                        command.getFence().getRepository(),
                        begun(command.getFence().getManifest()));
            case ERASED_TOPIC -> state.erased(IdBytes.id(command.getErasedTopic()));
            case CLEANED ->
                state.cleaned(
                        command.getCleaned().getTopicIdsList().stream()
                                .map(IdBytes::id)
                                .toList(),
                        command.getCleaned().getRestorePoint());
            case VERIFIED ->
                state.verified(
                        command.getVerified().getRepository(),
                        command.getVerified().getVerification(),
                        command.getVerified().getClearedList());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("the entry has no command");
        };
    }

    public static BackupRow row(BackupState state) {
        BackupRow.Builder row = BackupRow.newBuilder()
                .setCurrent(state.current())
                .setOldestKept(state.oldestKept())
                .setFenced(state.isFenced());
        new TreeMap<>(state.urls())
                .forEach((broker, url) -> row.addUrlsBuilder().setBroker(broker).setUrl(url));
        state.repositories().forEach(id -> row.addRepositories(IdBytes.of(id)));
        state.begun()
                .forEach(one -> row.addBegunBuilder().setNumber(one.number()).setToken(one.token()));
        new TreeMap<>(state.erasures().byTopic())
                .forEach((topic, erasure) -> row.addErasuresBuilder()
                        .setTopicId(IdBytes.of(topic))
                        .setBackup(erasure.backup())
                        .setCleanSince(erasure.cleanSince()));
        if (!state.restore().getId().isEmpty()) {
            row.setRestore(state.restore());
        }
        if (state.verification().getRestorePoint() > 0) {
            row.setVerification(state.verification());
        }
        return row.build();
    }

    public static BackupState state(BackupRow row) {
        Map<Integer, String> urls = new HashMap<>();
        row.getUrlsList().forEach(one -> urls.put(one.getBroker(), one.getUrl()));
        Map<UUID, ErasedTopics.Erasure> erasures = new HashMap<>();
        row.getErasuresList()
                .forEach(one -> erasures.put(
                        IdBytes.id(one.getTopicId()), new ErasedTopics.Erasure(one.getBackup(), one.getCleanSince())));
        return new BackupState(
                urls,
                row.getRepositoriesList().stream().map(IdBytes::id).toList(),
                row.getCurrent(),
                row.getBegunList().stream().map(BackupCodec::begun).toList(),
                row.getOldestKept(),
                row.getFenced(),
                new ErasedTopics(erasures),
                row.getRestore(),
                row.getVerification());
    }

    private static BackupState.Begun begun(BackupRow.Begun row) {
        return new BackupState.Begun(row.getNumber(), row.getToken());
    }
}
