package dev.muster.faults;

import dev.muster.faults.link.FaultyNetwork;
import java.util.List;

/**
 * The addresses of a node in a {@link FaultyNetwork}.
 *
 * @param host the address at which other nodes reach the node; it must also be the source address of the node's
 *     outbound connections
 * @param port the port at which other nodes reach the node, 1 to 65535
 * @param bindHost the address on which the node listens, which can differ from {@code host} behind a proxy
 * @param bindPort the port on which the node listens, 1 to 65535
 * @param commandPrefix the arguments to put before the node's command line, such as {@code nsenter ...}; may be empty
 */
public record Attachment(String host, int port, String bindHost, int bindPort, List<String> commandPrefix) {
    /** Makes an immutable copy of {@code commandPrefix}. */
    public Attachment {
        commandPrefix = List.copyOf(commandPrefix);
    }

    /** Returns the advertised address as {@code host:port}. */
    public String address() {
        return host + ":" + port;
    }
}
