package dev.muster.benchmarks.placement;

import dev.muster.benchmarks.placement.Sites.Gateway;
import dev.muster.benchmarks.placement.Sites.KeyedGateway;
import dev.muster.benchmarks.placement.Sites.KeyedSensor;
import dev.muster.benchmarks.placement.Sites.Sensor;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A node of the {@code placement} case. It hosts all types, and asks its own gateways, wherever they run. */
public final class SiteNode {
    static final String KEYED = "placement-key";

    private static final int SITES = 1000;
    private static final Duration ROUND_DURATION = Duration.ofSeconds(1);

    private final Node node;
    private final List<String> sites;
    private CompletableFuture<Double> rate = new CompletableFuture<>();

    private SiteNode(int index, String seed) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
        Node.Builder builder = Node.named("bench")
                .entity(KeyedGateway.class, KeyedGateway::new, patient)
                .entity(KeyedSensor.class, KeyedSensor::new, patient)
                .entity(Gateway.class, Gateway::new, patient)
                .entity(Sensor.class, Sensor::new, patient);
        node = (seed.equals("none") ? builder : builder.seeds(seed)).start();
        sites = IntStream.range(0, SITES).mapToObj(site -> index + "-" + site).toList();
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        ChildCommandServer.serve(() -> {
            SiteNode site = new SiteNode(params.getInt("index"), params.getString("seed"));
            return new ChildCommandServer()
                    .on(
                            "address",
                            request -> NamedValues.empty()
                                    .with("address", site.node.self().node().address()))
                    .on("start", request -> {
                        boolean isKeyed = request.getString("subject").equals(KEYED);
                        site.rate = CompletableFuture.supplyAsync(() -> site.measure(isKeyed));
                        return NamedValues.empty();
                    })
                    .on("finish", request -> NamedValues.empty().with("rate", site.rate.join()));
        });
    }

    /** Keeps one request in flight for each site, and returns the replies per second. */
    private double measure(boolean isKeyed) {
        List<Supplier<CompletionStage<Long>>> surveys =
                sites.stream().map(id -> surveyOf(id, isKeyed)).toList();
        List<CompletableFuture<Long>> pending = new ArrayList<>();
        long startNanos = System.nanoTime();
        surveys.forEach(survey -> pending.add(survey.get().toCompletableFuture()));
        long count = 0;
        for (boolean isLast = false; !isLast; count += SITES) {
            isLast = System.nanoTime() - startNanos >= ROUND_DURATION.toNanos();
            for (int index = 0; index < SITES; index++) {
                if (pending.get(index).join() != 2) {
                    throw new IllegalStateException("a gateway did not hear from both sensors");
                } else if (!isLast) {
                    pending.set(index, surveys.get(index).get().toCompletableFuture());
                }
            }
        }
        return count / ((System.nanoTime() - startNanos) / 1e9);
    }

    private Supplier<CompletionStage<Long>> surveyOf(String id, boolean isKeyed) {
        EntityRef<KeyedGateway> keyed = node.entity(KeyedGateway.class, id);
        EntityRef<Gateway> plain = node.entity(Gateway.class, id);
        return isKeyed ? () -> keyed.ask(new KeyedGateway.KeyedSurvey()) : () -> plain.ask(new Gateway.Survey());
    }
}
