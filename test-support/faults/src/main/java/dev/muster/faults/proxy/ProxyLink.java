package dev.muster.faults.proxy;

import dev.muster.faults.link.LinkState;

/**
 * The faults and traffic counters of one direction, either between two nodes or between a node and external clients.
 *
 * @param name the display name
 */
record ProxyLink(String name, StreamFaults faults, TrafficCounters trafficCounters) {
    static ProxyLink create(String name, long seed) {
        return new ProxyLink(name, new StreamFaults(seed), new TrafficCounters());
    }

    /** Returns the state and the counters as one human-readable line. */
    String describe() {
        LinkState state = faults.state();
        String stateText = state.equals(LinkState.CLEAR) ? "clear" : state.passage() + " " + state.faults();
        return name + ": " + stateText + "; " + trafficCounters;
    }

    @Override
    public String toString() {
        return name;
    }

    /** Counts the traffic in one direction. Confined to the proxy thread. */
    static final class TrafficCounters {
        private long connections;
        private long readBytes;
        private long writtenBytes;
        private long flippedBits;
        private long resets;

        void countConnection() {
            connections++;
        }

        void countRead(long bytes) {
            readBytes += bytes;
        }

        void countWritten(long bytes) {
            writtenBytes += bytes;
        }

        void countFlippedBit() {
            flippedBits++;
        }

        void countReset() {
            resets++;
        }

        @Override
        public String toString() {
            return "connections opened " + connections + ", bytes in " + readBytes + ", bytes out " + writtenBytes
                    + ", bits flipped " + flippedBits + ", resets " + resets;
        }
    }
}
