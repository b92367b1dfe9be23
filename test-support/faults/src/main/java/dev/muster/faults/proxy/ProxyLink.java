package dev.muster.faults.proxy;

import dev.muster.faults.LinkState;

/**
 * One direction between two nodes, or from or to somebody who is no node: what holds for it and what has passed.
 *
 * @param name for a person
 */
record ProxyLink(String name, StreamFaults faults, TrafficCounters trafficCounters) {
    static ProxyLink create(String name, long seed) {
        return new ProxyLink(name, new StreamFaults(seed), new TrafficCounters());
    }

    /** As one line for a person. */
    String describe() {
        LinkState state = faults.state();
        String stateText = state.equals(LinkState.CLEAR) ? "clear" : state.passage() + " " + state.faults();
        return name + ": " + stateText + "; " + trafficCounters;
    }

    @Override
    public String toString() {
        return name;
    }

    /** What has passed in one direction between two nodes. Not thread safe: the thread of the proxy owns it. */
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
