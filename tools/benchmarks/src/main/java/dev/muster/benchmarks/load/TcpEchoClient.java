package dev.muster.benchmarks.load;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * The sending side of {@link TcpEchoNode}. One thread writes all queued requests at once, and another reads the
 * replies, which arrive in the order of the requests. The senders' windows bound both queues. Thread safe.
 */
final class TcpEchoClient implements TargetEntity {
    private final Socket socket;
    private final BlockingQueue<Request> unsent = new LinkedBlockingQueue<>();
    private final Queue<Request> unanswered = new ConcurrentLinkedQueue<>();

    private record Request(byte kind, long sender, long sequence, CompletableFuture<Long> reply) {}

    TcpEchoClient(Socket socket) {
        this.socket = socket;
    }

    @Override
    public void tellAdd(long sender, long sequence) {
        unsent.add(new Request(TcpEchoNode.TELL, sender, sequence, new CompletableFuture<>()));
    }

    @Override
    public CompletionStage<?> ask(long sender, long sequence) {
        return request(TcpEchoNode.ASK, sender, sequence);
    }

    @Override
    public CompletionStage<?> askProcessId() {
        return request(TcpEchoNode.LOCATE, 0, 0);
    }

    @Override
    public void tellNumbered(long sender, long sequence, long sentNanos) {
        throw new UnsupportedOperationException("The TCP echo has no entities that log their messages");
    }

    @Override
    public CompletionStage<?> askActivatedAtNanos(Duration timeout) {
        throw new UnsupportedOperationException("The TCP echo has no entities to activate");
    }

    private CompletionStage<Long> request(byte kind, long sender, long sequence) {
        Request request = new Request(kind, sender, sequence, new CompletableFuture<>());
        unsent.add(request);
        return request.reply();
    }

    /** Writes requests until the connection fails. */
    void writeRequests() throws IOException, InterruptedException {
        DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        List<Request> batch = new ArrayList<>();
        while (true) {
            batch.add(unsent.take());
            unsent.drainTo(batch);
            for (Request request : batch) {
                if (request.kind() != TcpEchoNode.TELL) {
                    unanswered.add(request);
                }
                out.writeByte(request.kind());
                out.writeLong(request.sender());
                out.writeLong(request.sequence());
            }
            out.flush();
            batch.clear();
        }
    }

    /** Reads and checks replies until the connection fails. */
    void readReplies() throws IOException {
        DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        while (true) {
            long value = in.readLong();
            Request request = unanswered.remove();
            if (request.kind() == TcpEchoNode.ASK && value != request.sequence()) {
                request.reply()
                        .completeExceptionally(
                                new IllegalStateException("Sent " + request.sequence() + ", but received " + value));
            } else {
                request.reply().complete(value);
            }
        }
    }
}
