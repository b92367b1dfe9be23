package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests both sides of a stream's flow control over a network that loses, duplicates and reorders messages. */
class FlowControlTest {
    private static final StreamPosition LIMIT = new StreamPosition(8, 64, 4_000);
    private static final StreamPosition STEP = new StreamPosition(2, 16, 1_000);
    private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int SEEDS = 300;
    private static final int DISTURBED_STEPS = 2_000;
    private static final int CALM_STEPS = 200;

    /** The meaning of a credit message. */
    private enum Says {
        /** The absolute position up to which the receiver has consumed the stream, as in production. */
        POSITION,
        /** The amount consumed since the previous credit, so that a duplicated credit counts twice. */
        DIFFERENCE
    }

    private record Batch(StreamPosition before, int messages, int bytes) {}

    /** Thrown when more data is in flight than the receiver's window allows. */
    private static final class TooMuch extends RuntimeException {
        private static final long serialVersionUID = 1L;

        TooMuch(StreamPosition underWay) {
            super(underWay + " under way");
        }
    }

    @Test
    void in_flight_data_stays_within_the_window_and_the_stream_resumes_after_network_faults() {
        int blocked = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            LossyStream stream = new LossyStream(seed, Says.POSITION);
            stream.disturb();
            blocked += stream.blocked;

            assertThat(stream.takenInCalm()).as("seed %d", seed).isGreaterThan(CALM_STEPS / 10);
        }
        assertThat(blocked).isGreaterThan(SEEDS);
    }

    @Test
    void the_check_detects_credit_that_is_counted_twice() {
        assertThatExceptionOfType(TooMuch.class).isThrownBy(() -> {
            for (long seed = 0; seed < SEEDS; seed++) {
                new LossyStream(seed, Says.DIFFERENCE).disturb();
            }
        });
    }

    /** The clock does not advance in this test, so delayed credit is never sent. */
    @ParameterizedTest(name = "1024 batches of {0} messages and {1} bytes get {2} returns")
    @CsvSource({"1, 50, 16", "8, 400, 32", "64, 3200, 256", "1, 32768, 512"})
    void a_fast_receiver_sends_few_credits_and_never_blocks_the_sender(int messages, int bytes, int returns) {
        SendWindow sender = new SendWindow(OutboundStream.WINDOW, PATIENCE_NANOS);
        ReceiveWindow receiver = new ReceiveWindow(InboundStreamActor.CREDIT_THRESHOLD, DELAY_NANOS);
        List<StreamPosition> returned = new ArrayList<>();

        for (int batch = 0; batch < 1024; batch++) {
            assertThat(sender.hasCreditFor(messages, bytes))
                    .as("batch %d", batch)
                    .isTrue();
            receiver.onBatch(sender.recordSent(messages, bytes), messages, bytes, 0);
            receiver.pollCredit(0).ifPresent(taken -> {
                returned.add(taken);
                sender.onCredit(taken);
            });
        }

        assertThat(returned).hasSize(returns);
    }

    private static final class LossyStream {
        private final SplittableRandom random;
        private final Says says;
        private final SendWindow window = new SendWindow(LIMIT, PATIENCE_NANOS);
        private final ReceiveWindow returns = new ReceiveWindow(STEP, DELAY_NANOS);
        private final List<Batch> there = new ArrayList<>();
        private final List<StreamPosition> back = new ArrayList<>();
        private StreamPosition reached = StreamPosition.START;
        private StreamPosition returned = StreamPosition.START;
        private StreamPosition credited = StreamPosition.START;
        private long nowNanos;
        private int blocked;

        LossyStream(long seed, Says says) {
            this.random = new SplittableRandom(seed);
            this.says = says;
        }

        void disturb() {
            for (int step = 0; step < DISTURBED_STEPS; step++) {
                switch (random.nextInt(12)) {
                    case 0 -> lose(there);
                    case 1 -> lose(back);
                    case 2 -> repeat(there);
                    case 3 -> repeat(back);
                    case 4, 5, 6 -> goThere(anyOf(there));
                    default -> goOn(anyOf(there), anyOf(back));
                }
            }
        }

        /** Returns the number of messages that arrive once the network delivers everything in order. */
        long takenInCalm() {
            long before = reached.messages();
            for (int step = 0; step < CALM_STEPS; step++) {
                goOn(0, 0);
            }
            return reached.messages() - before;
        }

        private void goOn(int nextThere, int nextBack) {
            goThere(nextThere);
            if (!back.isEmpty()) {
                credit(back.remove(nextBack));
            }
        }

        private void goThere(int nextThere) {
            nowNanos += random.nextLong(DELAY_NANOS);
            for (int batch = random.nextInt(4); batch > 0; batch--) {
                send(1 + random.nextInt(20), 1 + random.nextInt(1_000));
            }
            if (!there.isEmpty()) {
                take(there.remove(nextThere));
            }
            returns.pollCredit(nowNanos).ifPresent(this::giveBack);
        }

        private void send(int messages, int bytes) {
            if (window.hasCreditFor(messages, bytes)) {
                there.add(new Batch(window.recordSent(messages, bytes), messages, bytes));
                StreamPosition underWay = window.sent().minus(reached);
                if (!underWay.isAtMost(LIMIT)) {
                    throw new TooMuch(underWay);
                }
                return;
            }
            blocked++;
            window.markBlocked(nowNanos);
            if (window.tryStartProbe(nowNanos)) {
                there.add(new Batch(window.sent(), 0, 0));
            }
        }

        private void take(Batch batch) {
            if (returns.onBatch(batch.before(), batch.messages(), batch.bytes(), nowNanos)) {
                reached = batch.messages() == 0
                        ? batch.before()
                        : batch.before().plusBatch(batch.messages(), batch.bytes());
            }
        }

        private void giveBack(StreamPosition position) {
            back.add(says == Says.POSITION ? position : position.minus(returned));
            returned = position;
        }

        private void credit(StreamPosition said) {
            credited = says == Says.POSITION ? said : behind(credited, said);
            window.onCredit(credited);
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
