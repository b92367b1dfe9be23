package dev.muster.faults;

/** The mechanisms for injecting faults between processes on one machine, from the most realistic to the least. */
public enum NetworkMode {
    /**
     * Each node has its own network namespace, and all packets pass through a switch in this JVM. Supports every link
     * fault at packet level. Requires Linux, root and {@code /dev/net/tun}.
     */
    NAMESPACES,
    /**
     * Each node has its own loopback address, and the kernel's packet filter injects the faults. Does not support
     * delay, replay or reordering. Requires Linux, root and {@code nft}.
     */
    NFTABLES,
    /**
     * Each node has its own loopback address, on which a TCP proxy in this JVM listens. Does not support loss,
     * duplication, replay, reordering or a rejecting firewall. Requires no privileges.
     */
    PROXY,
    /**
     * Each node drops its own outgoing and incoming messages. Supports only silent cuts, but has no requirements and is
     * the fastest mode.
     */
    FILTER
}
