package dev.muster.benchmarks.balance;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Generates node addresses for simulated clusters. Even-numbered clusters have one IP address per node; odd-numbered
 * clusters use consecutive ports on one host.
 */
final class SyntheticAddresses {
    private SyntheticAddresses() {}

    /** Returns {@code count} distinct addresses. The result depends only on the arguments. */
    static List<String> generate(int clusterNumber, int count) {
        SplittableRandom random = new SplittableRandom(0x6164647265737365L + clusterNumber);
        if (clusterNumber % 2 == 1) {
            int firstPort = 10_000 + random.nextInt(40_000);
            return IntStream.range(firstPort, firstPort + count)
                    .mapToObj(port -> "127.0.0.1:" + port)
                    .toList();
        }
        List<String> addresses = new ArrayList<>();
        String network = "10." + random.nextInt(256) + ".";
        while (addresses.size() < count) {
            String address = network + random.nextInt(4) + "." + (1 + random.nextInt(254)) + ":7355";
            if (!addresses.contains(address)) {
                addresses.add(address);
            }
        }
        return addresses;
    }
}
