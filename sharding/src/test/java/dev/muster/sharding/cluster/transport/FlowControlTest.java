package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.codec.Cbor;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests both sides of a stream over a network that loses, duplicates and reorders messages, and whose connections reset
 * or die in either direction.
 */
@Tag("extended")
class FlowControlTest {
    private static final StreamPosition LIMIT = new StreamPosition(8, 64, 4_000);
    private static final StreamPosition STEP = new StreamPosition(2, 16, 1_000);
    private static final int SEEDS = 300;
    private static final int DISTURBED_STEPS = 2_000;
    private static final int CALM_STEPS = 400;

    private enum Rule {
        PRODUCTION,
        /** A credit carries the amount consumed since the previous one, so that a lost one is never made up for. */
        CREDITS_DIFFERENCES,
        /** The receiver acknowledges a gap instead of reporting it. */
        ACKNOWLEDGES_GAPS
    }

    private record Sent(SendWindow.Batch batch, long round) {}

    private record Credit(StreamPosition position, long gapRound) {}

    @Test
    void every_batch_arrives_once_and_in_order_within_the_window_and_the_stream_resumes() {
        int blocked = 0;
        int resent = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            LossyStream stream = check(seed, Rule.PRODUCTION);
            blocked += stream.blocked;
            resent += stream.resent;
        }
        assertThat(blocked).isGreaterThan(SEEDS);
        assertThat(resent).isGreaterThan(SEEDS);
    }

    @ParameterizedTest
    @CsvSource({"CREDITS_DIFFERENCES, resumes", "ACKNOWLEDGES_GAPS, out of order"})
    void the_check_detects_a_wrong_rule(Rule rule, String violation) {
        assertThatThrownBy(() -> {
                    for (long seed = 0; seed < SEEDS; seed++) {
                        check(seed, rule);
                    }
                })
                .hasMessageContaining(violation);
    }

    @Test
    void one_gap_causes_one_resend_however_often_it_is_reported() {
        SendWindow sender = new SendWindow(LIMIT);
        SendWindow.Batch acknowledged = sender.recordSent(1, bytes(10));
        SendWindow.Batch lost = sender.recordSent(2, bytes(20));
        sender.onCredit(acknowledged.startPosition().plusBatch(1, 10));

        assertThat(sender.onGap(0)).containsExactly(lost);
        assertThat(sender.onGap(0)).isEmpty();
        assertThat(sender.onGap(1)).containsExactly(lost);
    }

    /** No timer runs in this test, so delayed credit is never sent. */
    @ParameterizedTest(name = "1024 batches of {0} messages and {1} bytes get {2} returns")
    @CsvSource({"1, 50, 16", "8, 400, 32", "64, 3200, 256", "1, 32768, 512"})
    void a_fast_receiver_sends_few_credits_and_never_blocks_the_sender(int messages, int bytes, int returns) {
        SendWindow sender = new SendWindow(OutboundStream.WINDOW);
        ReceiveWindow receiver = new ReceiveWindow(InboundStreamActor.CREDIT_THRESHOLD);
        List<StreamPosition> returned = new ArrayList<>();

        for (int batch = 0; batch < 1024; batch++) {
            assertThat(sender.hasCreditFor(messages, bytes))
                    .as("batch %d", batch)
                    .isTrue();
            receiver.onBatch(sender.recordSent(messages, bytes(bytes)).startPosition(), messages, bytes, 0);
            receiver.pollCredit().ifPresent(taken -> {
                returned.add(taken);
                sender.onCredit(taken);
            });
        }

        assertThat(returned).hasSize(returns);
    }

    private static LossyStream check(long seed, Rule rule) {
        LossyStream stream = new LossyStream(seed, rule);
        stream.disturb();
        assertThat(stream.takenInCalm()).as("seed %d resumes", seed).isGreaterThan(CALM_STEPS / 10);
        stream.drain();
        assertThat(stream.reached).as("seed %d resumes", seed).isEqualTo(stream.window.sent());
        assertThat(stream.window.inFlight()).as("seed %d resumes", seed).isEqualTo(StreamPosition.START);
        return stream;
    }

    private static Cbor bytes(int size) {
        return new Cbor(new byte[size]);
    }

    private static final class LossyStream {
        private final SplittableRandom random;
        private final Rule rule;
        private final SendWindow window = new SendWindow(LIMIT);
        private final ReceiveWindow returns;
        private final List<Sent> there = new ArrayList<>();
        private final List<Credit> back = new ArrayList<>();
        private StreamPosition reached = StreamPosition.START;
        private StreamPosition returned = StreamPosition.START;
        private StreamPosition credited = StreamPosition.START;
        private int blocked;
        private int resent;

        LossyStream(long seed, Rule rule) {
            this.random = new SplittableRandom(seed);
            this.rule = rule;
            this.returns = new ReceiveWindow(STEP);
        }

        void disturb() {
            for (int step = 0; step < DISTURBED_STEPS; step++) {
                switch (random.nextInt(24)) {
                    case 0 -> lose(there);
                    case 1 -> lose(back);
                    case 2 -> repeat(there);
                    case 3 -> repeat(back);
                    case 4 -> (random.nextBoolean() ? there : back).clear(); // A reset.
                    case 5 -> stayDead(random.nextBoolean() ? there : back);
                    case 6, 7 -> step(true, anyOf(there), anyOf(back));
                    default -> step(true, 0, 0);
                }
            }
        }

        /** Returns the number of messages that arrive once the network delivers everything in order. */
        long takenInCalm() {
            long before = reached.messages();
            for (int step = 0; step < CALM_STEPS; step++) {
                step(true, 0, 0);
            }
            return reached.messages() - before;
        }

        /** Loses what is on its way, so that only a probe can recover it, and sends nothing new. */
        void drain() {
            there.clear();
            for (int step = 0; step < CALM_STEPS; step++) {
                step(false, 0, 0);
            }
        }

        private void stayDead(List<?> direction) {
            for (int step = random.nextInt(10); step >= 0; step--) {
                direction.clear();
                step(true, 0, 0);
            }
            direction.clear();
        }

        private void step(boolean hasLoad, int nextThere, int nextBack) {
            if (!back.isEmpty()) {
                credit(back.remove(nextBack));
            }
            for (int batch = hasLoad ? random.nextInt(4) : 0; batch > 0; batch--) {
                send(1 + random.nextInt(20), 1 + random.nextInt(1_000));
            }
            if (random.nextInt(5) == 0 && !window.inFlight().equals(StreamPosition.START)) {
                there.add(new Sent(window.probe(), window.round()));
            }
            if (!there.isEmpty()) {
                Sent next = there.remove(nextThere);
                SendWindow.Batch batch = next.batch();
                boolean hidesGap = rule == Rule.ACKNOWLEDGES_GAPS && reached.isAtMost(batch.startPosition());
                if (returns.onBatch(
                        hidesGap ? reached : batch.startPosition(),
                        batch.messageCount(),
                        batch.items().size(),
                        next.round())) {
                    take(batch);
                }
            }
            returns.pollCredit().ifPresent(this::giveBack);
        }

        private void send(int messages, int bytes) {
            if (!window.hasCreditFor(messages, bytes)) {
                blocked++;
                return;
            }
            there.add(new Sent(window.recordSent(messages, bytes(bytes)), window.round()));
            assertThat(window.sent().minus(reached).isAtMost(LIMIT))
                    .as("beyond the window")
                    .isTrue();
        }

        private void take(SendWindow.Batch batch) {
            assertThat(batch.startPosition()).as("out of order").isEqualTo(reached);
            if (batch.messageCount() > 0) {
                reached = reached.plusBatch(batch.messageCount(), batch.items().size());
            }
        }

        private void giveBack(StreamPosition position) {
            back.add(new Credit(
                    rule == Rule.CREDITS_DIFFERENCES ? position.minus(returned) : position, returns.gapRound()));
            returned = position;
        }

        private void credit(Credit credit) {
            credited = rule == Rule.CREDITS_DIFFERENCES ? behind(credited, credit.position()) : credit.position();
            window.onCredit(credited);
            for (SendWindow.Batch batch : window.onGap(credit.gapRound())) {
                resent++;
                there.add(new Sent(batch, window.round()));
            }
        }

        /** Advances a position by a distance, but not beyond what was sent. */
        private StreamPosition behind(StreamPosition from, StreamPosition distance) {
            StreamPosition sent = window.sent();
            return new StreamPosition(
                    Math.min(sent.batches(), from.batches() + distance.batches()),
                    Math.min(sent.messages(), from.messages() + distance.messages()),
                    Math.min(sent.bytes(), from.bytes() + distance.bytes()));
        }

        private int anyOf(List<?> underWay) {
            return underWay.isEmpty() ? 0 : random.nextInt(underWay.size());
        }

        private void lose(List<?> underWay) {
            if (!underWay.isEmpty()) {
                underWay.remove(anyOf(underWay));
            }
        }

        private <T> void repeat(List<T> underWay) {
            if (!underWay.isEmpty()) {
                underWay.add(underWay.get(anyOf(underWay)));
            }
        }
    }
}
