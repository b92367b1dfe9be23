package dev.muster.spring.api;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.springframework.http.server.reactive.AbstractServerHttpRequest;
import org.springframework.http.server.reactive.AbstractServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import org.springframework.util.ClassUtils;

/** What differs when WebFlux runs on a servlet container such as Tomcat. Safe to use without the servlet API. */
final class ServletUnderWebFlux {
    private static final boolean HAS_SERVLET_API =
            ClassUtils.isPresent("jakarta.servlet.http.HttpServletRequest", ServletUnderWebFlux.class.getClassLoader());

    private ServletUnderWebFlux() {}

    /** Returns the remote address of an undecorated request, or null if it is not known or cannot be trusted. */
    static @Nullable InetAddress addressOf(ServerHttpRequest request) {
        if (request instanceof AbstractServerHttpRequest adapter
                && mayWrapServlet(adapter)
                && adapter.<Object>getNativeRequest() instanceof HttpServletRequest servletRequest) {
            return ServletPeers.addressOf(servletRequest);
        }
        InetSocketAddress address = request.getRemoteAddress();
        return address == null ? null : address.getAddress();
    }

    /**
     * Sets the status that the container sends if it ends the request before WebFlux has responded, as it does when a
     * shutdown runs out of time. It would otherwise send an empty 200.
     */
    static void setFallbackStatus(ServerHttpResponse response, int status) {
        if (response instanceof ServerHttpResponseDecorator decorator) {
            setFallbackStatus(decorator.getDelegate(), status);
        } else if (response instanceof AbstractServerHttpResponse adapter
                && mayWrapServlet(adapter)
                && adapter.<Object>getNativeResponse() instanceof HttpServletResponse servletResponse) {
            servletResponse.setStatus(status);
        }
    }

    /** Spring's mocks throw if they are asked for a native request or response. */
    private static boolean mayWrapServlet(Object adapter) {
        return HAS_SERVLET_API && !adapter.getClass().getName().startsWith("org.springframework.mock.");
    }
}
