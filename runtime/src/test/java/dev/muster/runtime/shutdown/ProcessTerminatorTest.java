package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionLogFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessTerminatorTest {
    /** The decision that the second of two nodes logs after the first was killed. */
    private static final String LOST = "downing-decision/1 self=b:2#2 ground=LOST victims=b:2#2 strategy=keep-majority/"
            + " verdict=DOWN_REACHABLE judged= spared= members=a:1#1/UP/1/dc-default,b:2#2/UP/2/dc-default"
            + " accusations=b:2#2/a:1#1 seen=b:2#2 swim=a:1#1/SUSPECT,b:2#2/ALIVE isolation=ISOLATED";

    @Test
    void the_exit_message_distinguishes_removal_by_the_cluster_from_self_downing() {
        assertThat(ProcessTerminator.describeDowning(List.of())).isEqualTo("the cluster has removed this node");
        assertThat(ProcessTerminator.describeDowning(List.of(decision(LOST.replace("LOST", "REMOVED")))))
                .isEqualTo("the cluster has removed this node");
        assertThat(ProcessTerminator.describeDowning(List.of(decision(LOST))))
                .isEqualTo("this node stopped, because it could reach too few members of its cluster to continue");
    }

    private static Decision decision(String line) {
        return DecisionLogFormat.parse(line).orElseThrow();
    }
}
