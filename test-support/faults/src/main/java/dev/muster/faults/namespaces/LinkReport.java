package dev.muster.faults.namespaces;

import dev.muster.faults.Bandwidth;
import dev.muster.faults.Delay;
import dev.muster.faults.Reordering;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.packet.PacketSwitch;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the link states and counters of a {@link PacketSwitch} as a human-readable report. */
final class LinkReport {
    private LinkReport() {}

    /** Returns one line per direction, omitting those that have no faults and have carried no traffic. */
    static String format(PacketSwitch packetSwitch) {
        StringBuilder text = new StringBuilder();
        for (Direction direction : packetSwitch.directions()) {
            LinkState state = packetSwitch.state(direction);
            if (!state.equals(LinkState.CLEAR) || packetSwitch.stats(direction).sent() > 0) {
                text.append(direction).append(' ').append(formatState(state));
                text.append(": ").append(packetSwitch.stats(direction)).append('\n');
            }
        }
        text.append("packets in flight ").append(packetSwitch.inFlightCount());
        return text.append(", dropped before any link ")
                .append(packetSwitch.unroutableDrops())
                .toString();
    }

    private static String formatState(LinkState state) {
        LinkFaults faults = state.faults();
        List<String> parts = new ArrayList<>();
        parts.add(state.passage().name().toLowerCase(Locale.ROOT));
        addProbability("loss", faults.loss(), parts);
        addProbability("duplication", faults.duplication(), parts);
        addProbability("replay", faults.replay(), parts);
        addProbability("corruption", faults.corruption(), parts);
        if (!faults.reordering().equals(Reordering.NONE)) {
            parts.add("reordering=" + faults.reordering().probability() + " by "
                    + formatMillis(faults.reordering().byNanos()));
        }
        Delay delay = faults.delay();
        if (!delay.equals(Delay.NONE)) {
            parts.add("delay=" + formatMillis(delay.leastNanos()) + ".." + formatMillis(delay.mostNanos()) + " tail "
                    + formatMillis(delay.tailMeanNanos()));
        }
        Bandwidth bandwidth = faults.bandwidth();
        if (bandwidth.isLimited()) {
            parts.add("bandwidth=" + bandwidth.bytesPerSecond() + " B/s queue " + bandwidth.queueBytes() + " B");
        }
        return String.join(" ", parts);
    }

    private static void addProbability(String name, double value, List<String> parts) {
        if (value > 0) {
            parts.add(name + "=" + value);
        }
    }

    private static String formatMillis(long nanos) {
        return nanos / 1e6 + "ms";
    }
}
