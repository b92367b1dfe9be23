package dev.muster.benchmarks.kafka;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.sql.SQLException;

/** The child JVM of the {@code kafka} case, with one node of one subject. */
public final class KafkaNode {
    private KafkaNode() {}

    /** Serves the parent's commands. The first has the database's URL, whose password must stay off the command line. */
    public static void main(String[] arguments) {
        boolean isMuster = NamedValues.parse(arguments[0]).getString("subject").equals("muster");
        ChildCommandServer commands = new ChildCommandServer();
        ChildCommandServer.serve(() -> commands.on("connect", params -> connect(commands, params, isMuster)));
    }

    private static NamedValues connect(ChildCommandServer commands, NamedValues params, boolean isMuster)
            throws IOException, SQLException {
        Intake intake = isMuster ? new MusterIntake(params) : new PekkoIntake(params);
        commands.on("resume", request -> {
                    intake.resume();
                    return NamedValues.empty();
                })
                .on("await", request -> Progress.PAYMENTS.finishRound(request.getInt("count")))
                .on("pause", request -> {
                    intake.pause();
                    return NamedValues.empty();
                });
        if (intake instanceof MusterIntake muster) {
            commands.on("sink", request -> muster.publishAll(request.getInt("count")))
                    .on(
                            "produce",
                            request -> NamedValues.empty()
                                    .with(
                                            "rate",
                                            BareProducer.publish(
                                                    params.getString("broker"),
                                                    KafkaBenchmark.BARE_TOPIC,
                                                    request.getInt("count"),
                                                    params.getInt("keys"),
                                                    request.getInt("batch"))));
        }
        return NamedValues.empty();
    }
}
