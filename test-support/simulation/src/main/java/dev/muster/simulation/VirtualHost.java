package dev.muster.simulation;

import dev.muster.faults.Chance;
import dev.muster.faults.LinkFaults;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A name in the network, with or without a node that runs there, and its side of the links to others. */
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

    /** What is special about one direction between two hosts. */
    static final class OutboundLink {
        @Nullable
        LinkFaults faults;

        /** When the last byte before the bottleneck has passed it. */
        long freeAtNanos;
    }

    VirtualHost(String name, int index, long linkSeed, long timingSeed) {
        this.name = name;
        this.index = index;
        this.nameHash = Chance.hashOf(name);
        this.linkRandomState = Chance.mixed(linkSeed ^ nameHash);
        this.timingRandomState = Chance.mixed(timingSeed ^ nameHash);
    }

    /** The next chance of what this host sends. */
    long nextLinkRandom() {
        linkRandomState += Chance.STEP;
        return Chance.mixed(linkRandomState);
    }

    /** The next chance of its timers and slices. */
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

    /** Whether nothing gets from here to {@code to}. */
    boolean isCutTo(VirtualHost<M> to) {
        if (cuts == null) {
            return false;
        }
        for (int i = 0; i < cuts.size(); i++) {
            if (cuts.get(i).covers(to)) {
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
