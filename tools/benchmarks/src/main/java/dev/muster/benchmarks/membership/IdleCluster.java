package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A cluster without any load, with one child JVM per member. Closing it terminates the JVMs. */
final class IdleCluster implements AutoCloseable {
    /** Keeps the JVMs small enough for nine of them to fit on a small machine. */
    static final List<String> JVM_FLAGS = List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(90);
    /** Starting more nodes at once on a few processors would slow all of them down. */
    private static final int MAX_CONCURRENT_STARTS = 2;

    private final List<BenchProcess> members = new ArrayList<>();

    private IdleCluster() {}

    /** Starts {@code size} members and waits until each sees all of them as Up. */
    static IdleCluster start(MembershipSubject subject, int size) throws IOException, InterruptedException {
        IdleCluster cluster = new IdleCluster();
        try {
            while (cluster.members.size() < size) {
                cluster.growTo(subject, Math.min(size, cluster.members.size() + MAX_CONCURRENT_STARTS));
            }
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException failed) {
            cluster.close();
            throw failed;
        }
    }

    private void growTo(MembershipSubject subject, int size) throws IOException, InterruptedException {
        int before = members.size();
        NamedValues params = NamedValues.empty().with("subject", subject.label());
        for (int index = before; index < size; index++) {
            members.add(BenchProcess.start(subject.label() + " " + index, MemberNode.class, JVM_FLAGS, params));
        }
        for (BenchProcess child : members.subList(before, size)) {
            child.awaitReady();
        }
        String seed = members.get(0)
                .ask("address", NamedValues.empty(), COMMAND_TIMEOUT)
                .getString("address");
        for (BenchProcess child : members.subList(before, size)) {
            child.ask("join", NamedValues.empty().with("seed", seed), COMMAND_TIMEOUT);
        }
        askAll("reach");
    }

    /** Waits for the given duration and returns the mean traffic and CPU time per member and second. */
    Map<String, Double> measureRates(Duration duration) throws IOException, InterruptedException {
        List<NamedValues> before = askAll("spent");
        Thread.sleep(duration.toMillis());
        return IdleCostRates.between(before, askAll("spent"));
    }

    private List<NamedValues> askAll(String command) throws IOException, InterruptedException {
        List<NamedValues> results = new ArrayList<>();
        for (BenchProcess child : members) {
            results.add(child.ask(command, NamedValues.empty().with("members", members.size()), COMMAND_TIMEOUT));
        }
        return results;
    }

    @Override
    public void close() {
        members.forEach(BenchProcess::close);
    }
}
