package dev.muster.benchmarks.watch;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;

/** The parent's handle to a new channel. The first node of a cluster owns it and publishes; the second subscribes. */
final class ChannelSession {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    private final BenchProcess owner;
    private final BenchProcess subscriberNode;
    private final String subject;
    private final String name;

    ChannelSession(BenchCluster cluster, String subject) throws IOException, InterruptedException {
        this.owner = cluster.child(0);
        this.subscriberNode = cluster.child(1);
        this.subject = subject;
        NamedValues request = NamedValues.empty().with("subject", subject).with("prefix", UUID.randomUUID());
        this.name = owner.ask("create", request, COMMAND_TIMEOUT).getString("name");
    }

    String name() {
        return name;
    }

    /** Subscribes an {@link Audience}, and waits until a probe has reached all of it. */
    void subscribe(int count, long intervalNanos) throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty()
                .with("subject", subject)
                .with("name", name)
                .with("count", count)
                .with("interval", intervalNanos);
        subscriberNode.ask("subscribe", request, COMMAND_TIMEOUT);
        long startNanos = System.nanoTime();
        do {
            if (System.nanoTime() - startNanos > COMMAND_TIMEOUT.toNanos()) {
                throw new IllegalStateException("Timed out waiting for a probe to reach all subscribers of " + subject);
            }
            ask(owner, "probe");
        } while (!Boolean.parseBoolean(ask(subscriberNode, "probed").getString("all")));
    }

    /** Publishes ticks at a fixed rate, and returns the number of the last one. */
    int publish(int count, long intervalNanos) throws IOException, InterruptedException {
        return owner.ask(
                        "publish",
                        NamedValues.empty().with("count", count).with("interval", intervalNanos),
                        COMMAND_TIMEOUT.plusNanos(count * intervalNanos))
                .getInt("sequence");
    }

    /** Publishes as fast as the subject acknowledges, and returns the {@code rate} and the last {@code sequence}. */
    NamedValues saturate(int seconds) throws IOException, InterruptedException {
        return owner.ask(
                "saturate", NamedValues.empty().with("seconds", seconds), COMMAND_TIMEOUT.plusSeconds(seconds));
    }

    /** Returns the {@linkplain Audience#awaitReport report} of the audience. */
    NamedValues awaitReport(int sequence) throws IOException, InterruptedException {
        return subscriberNode.ask("await", NamedValues.empty().with("sequence", sequence), COMMAND_TIMEOUT);
    }

    /** Fails if a tick could not be published, or if the channel has changed its owner. */
    void verify() throws IOException, InterruptedException {
        ask(owner, "verify");
    }

    /** Returns the live heap of both nodes together, because a subject may register subscribers on either. */
    double heapBytes() throws IOException, InterruptedException {
        return ask(owner, "weigh").getDouble("bytes") + weighSubscriberNode().getDouble("bytes");
    }

    /** Returns the live heap in {@code bytes} and the number of {@code threads}. */
    NamedValues weighSubscriberNode() throws IOException, InterruptedException {
        return ask(subscriberNode, "weigh");
    }

    int subscriberWebPort() throws IOException, InterruptedException {
        return ask(subscriberNode, "web").getInt("port");
    }

    private static NamedValues ask(BenchProcess node, String command) throws IOException, InterruptedException {
        return node.ask(command, NamedValues.empty(), COMMAND_TIMEOUT);
    }
}
