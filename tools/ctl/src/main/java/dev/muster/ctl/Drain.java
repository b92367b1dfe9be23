package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Takes a member out of the cluster, and waits until it is out. */
@Command(name = "drain", description = "Has a member hand over its entities, leave the cluster and stop.")
final class Drain extends Subcommand {
    private static final Duration PAUSE = Duration.ofMillis(100);

    @Parameters(paramLabel = "NODE", description = "HOST:PORT as members shows it, or a host that has one member.")
    private String member = "";

    @Option(names = "--wait", paramLabel = "TIME", description = "Until it has left; 0 does not wait. Default: 90s.")
    private Duration wait = Duration.ofSeconds(90);

    @Option(names = "--force", description = "Also if it is the last member, or another one is unreachable.")
    private boolean isForced;

    /** What is known of the member, and what is said of it. */
    private enum Progress {
        TOLD(" is leaving"),
        LEAVING(" is leaving"),
        LEFT(" has left the cluster"),
        /** The server of an application ends before its node begins to leave. */
        OUT_OF_SIGHT(" is leaving and has closed its pages; ask another member whether it has left");

        private final String text;

        Progress(String text) {
            this.text = text;
        }

        boolean isLast() {
            return this == LEFT || this == OUT_OF_SIGHT;
        }
    }

    @Override
    Exit run(Ctl ctl) {
        ObjectNode leaver = (ObjectNode)
                ctl.ask(Request.change("drain").with("member", member).with("force", isForced), "uid");
        long deadlineNanos = System.nanoTime() + wait.toNanos();
        Progress progress = Progress.TOLD;
        while (!progress.isLast() && System.nanoTime() - deadlineNanos < 0) {
            Times.pause(PAUSE);
            progress = next(ctl, leaver, progress);
        }
        String sentence = leaver.path("member").asText() + progress.text;
        ctl.show(
                leaver.put("left", progress == Progress.LEFT),
                () -> ctl.terminal().line(sentence));
        if (progress.isLast() || wait.isZero()) {
            return Exit.OK;
        }
        throw new Failure(Exit.TROUBLE, "it has not left within " + Times.text(wait) + ", and goes on trying");
    }

    /** A node's own server ends last, so one that was seen leaving and then refuses connections has left. */
    private static Progress next(Ctl ctl, JsonNode leaver, Progress before) {
        try {
            return ctl.ask(Request.open("members"), "rows")
                    .path("rows")
                    .valueStream()
                    .filter(row -> row.path("uid").equals(leaver.path("uid")))
                    .map(row -> row.path("status").asText().equals("leaving") ? Progress.LEAVING : before)
                    .findFirst()
                    .orElse(Progress.LEFT);
        } catch (Failure.Silence silence) {
            return before;
        } catch (Failure failure) {
            if (failure.exit() == Exit.NO_ANSWER && leaver.path("self").asBoolean()) {
                return before == Progress.LEAVING ? Progress.LEFT : Progress.OUT_OF_SIGHT;
            }
            throw new Failure(
                    failure.exit(), leaver.path("member").asText() + " is leaving, but " + failure.getMessage());
        }
    }
}
