package dev.muster.simulation;

import dev.muster.faults.link.Chance;
import dev.muster.faults.link.LinkFaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A named host in the virtual network. It holds the process that currently runs there, if any, and the state of its
 * outbound links.
 */
final class VirtualHost<M> {
    final String name;
    final int index;
    final long nameHash;

    @Nullable
    VirtualProcess<M> process;

    private long linkRandomState;
    private long timingRandomState;
    private @Nullable List<NetworkCut.OutboundCut> cuts;
    private @Nullable Map<String, OutboundLink> links;

    /** The fault overrides and the bandwidth queue of the link to one other host. */
    static final class OutboundLink {
        @Nullable
        LinkFaults faults;

        /** The time at which this link, whose bandwidth is limited, will have sent all of its queued bytes. */
        long freeAtNanos;
    }

    VirtualHost(String name, int index, long linkSeed, long timingSeed) {
        this.name = name;
        this.index = index;
        this.nameHash = Chance.hashOf(name);
        this.linkRandomState = Chance.mixed(linkSeed ^ nameHash);
        this.timingRandomState = Chance.mixed(timingSeed ^ nameHash);
    }

    /** Returns the next random bits that decide the delay, loss and other faults of a message sent by this host. */
    long nextLinkRandom() {
        linkRandomState += Chance.STEP;
        return Chance.mixed(linkRandomState);
    }

    /**
     * Returns the next random bits that decide how late this host's timers fire and, if the host is slow, when it gets
     * CPU time.
     */
    long nextTimingRandom() {
        timingRandomState += Chance.STEP;
        return Chance.mixed(timingRandomState);
    }

    void addCut(NetworkCut.OutboundCut outboundCut) {
        if (cuts == null) {
            cuts = new ArrayList<>();
        }
        cuts.add(outboundCut);
    }

    void removeCut(NetworkCut.OutboundCut outboundCut) {
        if (cuts != null) {
            cuts.remove(outboundCut);
        }
    }

    void removeAllCuts() {
        cuts = null;
    }

    /** Returns whether a cut drops the messages from this host to {@code to}. */
    boolean isCutTo(VirtualHost<M> to) {
        if (cuts == null) {
            return false;
        }
        for (int i = 0; i < cuts.size(); i++) {
            if (cuts.get(i).blocksMessagesTo(to)) {
                return true;
            }
        }
        return false;
    }

    @Nullable
    OutboundLink findLink(VirtualHost<M> to) {
        return links == null ? null : links.get(to.name);
    }

    OutboundLink getOrCreateLink(VirtualHost<M> to) {
        if (links == null) {
            links = new HashMap<>();
        }
        return links.computeIfAbsent(to.name, name -> new OutboundLink());
    }
}
