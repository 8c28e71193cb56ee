package io.millrace.client;

import io.millrace.client.produce.RecordSender;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The future of a send, or of a stage that depends on one. The thread that would complete it cannot wait for it. */
final class SendFuture<T> extends CompletableFuture<T> {
    private final RecordSender sender;

    SendFuture(RecordSender sender) {
        this.sender = sender;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new SendFuture<>(sender);
    }

    @Override
    public T join() {
        refuseDeadlock();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        refuseDeadlock();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        refuseDeadlock();
        return super.get(timeout, unit);
    }

    private void refuseDeadlock() {
        if (!isDone() && sender.isSenderThread()) {
            throw new IllegalStateException("a callback cannot wait for a send of its producer, because that would"
                    + " deadlock; use thenCompose, or a method such as thenApplyAsync");
        }
    }
}
