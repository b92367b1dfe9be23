package dev.muster.faults.packet;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/** A bounded table of observed TCP connections, which evicts the least recently used one. Not thread safe. */
final class TcpFlowTable {
    static final int CAPACITY = 4096;

    private final LinkedHashMap<TcpFlow.Key, TcpFlow> flows = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<TcpFlow.Key, TcpFlow> eldest) {
            return size() > CAPACITY;
        }
    };

    /** Records a segment and returns whether its connection has been reset. */
    boolean trackAndCheckReset(TcpSegment segment) {
        return flows.computeIfAbsent(TcpFlow.Key.of(segment), TcpFlow::new).trackAndCheckReset(segment);
    }

    /** Resets all connections between the two addresses and returns the RST packets for their ends. */
    List<Ipv4Packet> resetAllBetween(int firstAddress, int secondAddress) {
        List<Ipv4Packet> resets = new ArrayList<>();
        flows.forEach((key, flow) -> {
            if (key.isBetween(firstAddress, secondAddress)) {
                resets.addAll(flow.forceReset());
            }
        });
        return resets;
    }

    /** Silences the open connections from the selected ports of one address to another, and returns their number. */
    int silence(int fromAddress, int toAddress, IntPredicate sourcePorts) {
        int count = 0;
        for (Map.Entry<TcpFlow.Key, TcpFlow> entry : flows.entrySet()) {
            if (entry.getKey().isBetween(fromAddress, toAddress)
                    && entry.getValue().silenceIfOpenedFrom(fromAddress, sourcePorts)) {
                count++;
            }
        }
        return count;
    }

    boolean isSilenced(TcpSegment segment) {
        TcpFlow flow = flows.get(TcpFlow.Key.of(segment));
        return flow != null && flow.isSilenced();
    }
}
