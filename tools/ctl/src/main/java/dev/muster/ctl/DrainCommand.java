package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code drain} subcommand, which makes a member leave the cluster gracefully and waits until it has left. */
@Command(name = "drain", description = "Makes a member hand off its shards, leave the cluster and stop.")
final class DrainCommand extends Subcommand {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    @Parameters(
            paramLabel = "NODE",
            description = "HOST:PORT as shown by the members command, or HOST if it runs only one member.")
    private String member = "";

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "How long to wait for the member to leave; 0 does not wait. Default: 90s.")
    private Duration maxWait = Duration.ofSeconds(90);

    @Option(
            names = "--force",
            description = "Drains the member even if it is the last one or another member is unreachable.")
    private boolean isForced;

    /** The last observed state of the drained member, with the text that is printed after its address. */
    private enum DrainProgress {
        REQUESTED(" is leaving"),
        LEAVING(" is leaving"),
        LEFT(" has left the cluster"),
        /** An application's web server, such as Spring Boot's, stops before its node begins to leave. */
        WEB_PORT_CLOSED(" is leaving and has closed its web port; query another member to check that it has left");

        private final String messageSuffix;

        DrainProgress(String messageSuffix) {
            this.messageSuffix = messageSuffix;
        }

        boolean isFinal() {
            return this == LEFT || this == WEB_PORT_CLOSED;
        }
    }

    @Override
    CtlExitCode run(Ctl ctl) {
        ObjectNode drainedMember = (ObjectNode) ctl.send(
                CtlRequest.post("drain").withParameter("member", member).withParameter("force", isForced), "uid");
        long deadlineNanos = System.nanoTime() + maxWait.toNanos();
        DrainProgress drainProgress = DrainProgress.REQUESTED;
        while (!drainProgress.isFinal() && System.nanoTime() - deadlineNanos < 0) {
            CtlDurations.sleep(POLL_INTERVAL);
            drainProgress = pollProgress(ctl, drainedMember, drainProgress);
        }
        String message = drainedMember.path("member").asText() + drainProgress.messageSuffix;
        ctl.printResult(
                drainedMember.put("left", drainProgress == DrainProgress.LEFT),
                () -> ctl.terminal().printLine(message));
        if (drainProgress.isFinal() || maxWait.isZero()) {
            return CtlExitCode.OK;
        }
        throw new CtlException(
                CtlExitCode.FAILURE,
                "the member did not leave within " + CtlDurations.format(maxWait) + "; the drain continues");
    }

    /**
     * Polls the member list. A node's own web server stops last, so a node that was seen leaving and then refuses
     * connections has left.
     */
    private static DrainProgress pollProgress(Ctl ctl, JsonNode drainedMember, DrainProgress previous) {
        try {
            return ctl.send(CtlRequest.get("members"), "rows")
                    .path("rows")
                    .valueStream()
                    .filter(row -> row.path("uid").equals(drainedMember.path("uid")))
                    .map(row -> row.path("status").asText().equals("leaving") ? DrainProgress.LEAVING : previous)
                    .findFirst()
                    .orElse(DrainProgress.LEFT);
        } catch (CtlException.ResponseTimeout timeout) {
            return previous;
        } catch (CtlException failure) {
            if (failure.exitCode() == CtlExitCode.UNAVAILABLE
                    && drainedMember.path("self").asBoolean()) {
                return previous == DrainProgress.LEAVING ? DrainProgress.LEFT : DrainProgress.WEB_PORT_CLOSED;
            }
            throw new CtlException(
                    failure.exitCode(),
                    drainedMember.path("member").asText() + " is leaving, but checking its progress failed: "
                            + failure.getMessage());
        }
    }
}
