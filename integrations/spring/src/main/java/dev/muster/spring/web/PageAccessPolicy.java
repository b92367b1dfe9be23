package dev.muster.spring.web;

import dev.muster.membership.address.HostName;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.web.NodeRoutes;
import java.util.Optional;

/**
 * Applies the access restrictions of the node's own web server to the endpoints that Spring Boot serves. This is
 * necessary because Boot's servers listen on all interfaces and accept any host name.
 */
record PageAccessPolicy(NodeSettings.Web settings) {
    /**
     * Returns the reason to reject a request, or empty if it is allowed.
     *
     * @param localAddress the address of this machine that the client connected to; unlike the client's address, it
     *     cannot be changed by a forwarding header
     * @param hostHeader the Host header, or an empty string if there is none
     */
    Optional<String> findRejectionReason(String localAddress, String hostHeader) {
        if (!settings.isInsecure() && !HostName.of(localAddress).isLoopback()) {
            return Optional.of("this node serves its endpoints only on a loopback address unless "
                    + "muster.web-insecure is true");
        }
        // Guard against DNS rebinding: another site's page can reach the node through a browser only under a name which
        // that site controls.
        int colon = hostHeader.lastIndexOf(':');
        HostName name = HostName.of(colon > hostHeader.lastIndexOf(']') ? hostHeader.substring(0, colon) : hostHeader);
        boolean isAllowedHost = hostHeader.isEmpty()
                || name.isIpLiteral()
                || name.isLoopback()
                || settings.names().stream().map(HostName::of).anyMatch(name::equals);
        return isAllowedHost ? Optional.empty() : Optional.of(NodeRoutes.describeRefusedHost(hostHeader));
    }
}
