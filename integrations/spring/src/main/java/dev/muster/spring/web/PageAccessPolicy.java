package dev.muster.spring.web;

import dev.muster.membership.address.HostName;
import dev.muster.runtime.NodeSettings;
import java.util.Optional;

/** Who gets the pages. Boot's servers listen at every address and answer to every name; the pages keep the limits that they have on the node's own. */
record PageAccessPolicy(NodeSettings.Web settings) {
    /**
     * Why a request gets no page, if so.
     *
     * @param localAddress the address of this machine that the client has connected to; unlike the client's own, no header can change it
     * @param hostHeader empty if there is none
     */
    Optional<String> findRejectionReason(String localAddress, String hostHeader) {
        if (!settings.isInsecure() && !HostName.of(localAddress).isLoopback()) {
            return Optional.of("this node serves its endpoints only on a loopback address unless "
                    + "muster.web-insecure is true");
        }
        // A foreign web page reaches a node through a browser only by a name that its site controls.
        int colon = hostHeader.lastIndexOf(':');
        HostName name = HostName.of(colon > hostHeader.lastIndexOf(']') ? hostHeader.substring(0, colon) : hostHeader);
        boolean isAllowedHost = hostHeader.isEmpty()
                || name.isIpLiteral()
                || name.isLoopback()
                || settings.names().stream().map(HostName::of).anyMatch(name::equals);
        return isAllowedHost
                ? Optional.empty()
                : Optional.of("this node does not accept that host name; use its address, or add the name "
                        + "to muster.web-names");
    }
}
