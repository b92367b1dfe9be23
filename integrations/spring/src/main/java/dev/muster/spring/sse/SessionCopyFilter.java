package dev.muster.spring.sse;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Keeps the end of a stream from reviving its session.
 *
 * <p>Spring Session attaches a copy of the session to a request, and saves it after each dispatch. A stream's last
 * dispatch can come days later, so that save would undo a sign-out and every other change. This filter surrounds Spring
 * Session's, and drops the copy once it has been saved.
 */
final class SessionCopyFilter extends OncePerRequestFilter implements Ordered {
    private static final String IS_STREAM = SessionCopyFilter.class.getName() + ".isStream";
    private static final String SESSION_COPY = ServletSessions.REPOSITORY + ".CURRENT_SESSION";

    static void markAsStream(HttpServletRequest request) {
        request.setAttribute(IS_STREAM, true);
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** A controller that returns a stage starts its stream in an asynchronous dispatch. */
    @Override
    protected boolean shouldNotFilterAsyncDispatch() {
        return false;
    }

    @Override
    protected void doFilterInternal(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
            throws ServletException, IOException {
        try {
            chain.doFilter(request, response);
        } finally {
            if (request.getAttribute(IS_STREAM) != null) {
                request.removeAttribute(SESSION_COPY);
            }
        }
    }
}
