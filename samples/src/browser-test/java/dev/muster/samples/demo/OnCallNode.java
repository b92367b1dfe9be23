package dev.muster.samples.demo;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.runtime.Node;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** The application of {@link ConsoleOnCallBrowserIT}. Its ids and failure reasons look like HTML. */
public final class OnCallNode {
    static final int SHARDS = 12;
    static final String METER = "<img src=x onerror=alert('secret')> \"a&b\"";
    static final String REASON = "<script>alert('secret')</script>";

    /** A JavaScript number cannot hold it. */
    static final long READING = 9_007_199_254_740_993L;

    static final List<String> PAYMENTS =
            IntStream.range(0, 60).mapToObj(number -> "<b>secret-" + number).toList();

    private OnCallNode() {}

    /** After one failed charge it is stuck, and does not try again by itself during a test. */
    public static final class Payment extends Workflow<Payment, String> {
        Payment() {
            step("charge", service -> callBlocking(key -> charge(service))).retry(1, Duration.ofHours(1));
        }

        private static String charge(String service) throws ConnectException {
            if (Files.notExists(Path.of(service))) {
                throw new ConnectException(REASON);
            }
            return "paid";
        }
    }

    public static final class Meter extends EventSourcedEntity<Meter, Long, Meter.Measured> {
        public record Measure(long value) implements Request<Meter, Void> {}

        public record Measured(long value) {}

        Meter() {
            super(0L);
            on(Measure.class, measure -> persist(new Measured(measure.value())).thenDone());
        }

        @Override
        protected Long apply(Long previous, Measured event) {
            return event.value();
        }
    }

    /** Returns the file without which every charge fails. */
    static Path serviceIn(Path directory) {
        return directory.resolve("service");
    }

    public static void main(String[] arguments) {
        String service =
                serviceIn(Path.of(System.getProperty("muster.demo.folder"))).toString();
        var unused = Node.named("on-call")
                .shards(SHARDS)
                .entity(Payment.class, Payment::new)
                .entity(Meter.class, Meter::new)
                .consumer("bills", Meter.class, event -> completedFuture(null))
                .joinTimeout(Duration.ofMinutes(5))
                .web(
                        Integer.parseInt(arguments[0]),
                        (node, routes) -> routes.post("/payments", request -> {
                                    PAYMENTS.forEach(
                                            id -> node.entity(Payment.class, id).await(Payment.start(service)));
                                    return WebResponse.text("started");
                                })
                                .post("/readings", request -> {
                                    node.entity(Meter.class, METER).await(new Meter.Measure(READING));
                                    return WebResponse.text("stored");
                                }))
                .startOrExit();
    }
}
