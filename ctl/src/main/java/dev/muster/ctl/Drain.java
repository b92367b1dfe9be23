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
    private static final Duration PAUSE = Duration.ofMillis(200);

    @Parameters(paramLabel = "NODE", description = "HOST:PORT as members shows it, or a host that has one member.")
    private String member = "";

    @Option(names = "--wait", paramLabel = "TIME", description = "Until it has left; 0 does not wait. Default: 90s.")
    private Duration wait = Duration.ofSeconds(90);

    @Option(names = "--force", description = "Also if it is the last member, or another one is unreachable.")
    private boolean isForced;

    @Override
    Exit run(Ctl ctl) {
        ObjectNode leaver = (ObjectNode)
                ctl.ask(Request.change("drain").with("member", member).with("force", isForced), "uid");
        long deadlineNanos = System.nanoTime() + wait.toNanos();
        boolean hasLeft = false;
        while (!hasLeft && System.nanoTime() - deadlineNanos < 0) {
            Times.pause(PAUSE);
            hasLeft = hasLeft(ctl, leaver);
        }
        String sentence = leaver.path("member").asText() + (hasLeft ? " has left the cluster" : " is leaving");
        ctl.show(leaver.put("left", hasLeft), () -> ctl.terminal().line(sentence));
        if (hasLeft || wait.isZero()) {
            return Exit.OK;
        }
        throw new Failure(Exit.TROUBLE, "it has not left within " + Times.text(wait) + ", and goes on trying");
    }

    /** A node that is asked about itself shows that it has left by closing its pages. */
    private static boolean hasLeft(Ctl ctl, JsonNode leaver) {
        try {
            return ctl.ask(Request.open("members"), "rows")
                    .path("rows")
                    .valueStream()
                    .noneMatch(row -> row.path("uid").equals(leaver.path("uid")));
        } catch (Failure.Silence silence) {
            return false;
        } catch (Failure failure) {
            if (failure.exit() == Exit.NO_ANSWER && leaver.path("self").asBoolean()) {
                return true;
            }
            throw new Failure(
                    failure.exit(), leaver.path("member").asText() + " is leaving, but " + failure.getMessage());
        }
    }
}
