package dev.muster.spring.web;

import jakarta.servlet.ServletRegistration;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.support.WebApplicationContextUtils;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerMapping;

/**
 * Predicts, from within a servlet filter, whether one of the node's endpoints will handle a request.
 *
 * <p>The path alone does not determine that. The application's own handlers take precedence over the node's endpoints,
 * and one filter chain serves both the application's port and the management port. A security rule based only on the
 * path would also expose those handlers.
 */
public final class PageRequests {
    private PageRequests() {}

    /** Returns whether one of the node's endpoints will handle the request. */
    public static boolean isForPages(HttpServletRequest request) {
        return findPagesMapping(request) != null;
    }

    /** Returns whether one of the node's endpoints will handle the request and the request carries the node's token. */
    public static boolean isForPagesWithToken(HttpServletRequest request) {
        String authorization = request.getHeader("Authorization");
        if (authorization == null) {
            return false;
        }
        PagesMapping pages = findPagesMapping(request);
        return pages != null && pages.acceptsToken(authorization);
    }

    private static @Nullable PagesMapping findPagesMapping(HttpServletRequest request) {
        // A separate management port has its own servlet context, and a child application context.
        ApplicationContext context = WebApplicationContextUtils.getWebApplicationContext(request.getServletContext());
        if (context == null
                || !context.containsLocalBean(PagesMapping.BEAN_NAME)
                || !targetsDispatcherServlet(request)) {
            return null;
        }
        PagesMapping pages = context.getBean(PagesMapping.BEAN_NAME, PagesMapping.class);
        HttpServletRequest trialRequest = new TrialRequest(request);
        try {
            return pages.getHandler(trialRequest) != null && !hasEarlierHandler(pages, context, trialRequest)
                    ? pages
                    : null;
        } catch (Exception mappingFailure) {
            // For example, a controller matches the path but not the HTTP method. The dispatcher will fail at the same
            // point.
            return null;
        }
    }

    private static boolean hasEarlierHandler(PagesMapping pages, ApplicationContext context, HttpServletRequest request)
            throws Exception {
        List<HandlerMapping> mappings =
                new ArrayList<>(context.getBeansOfType(HandlerMapping.class).values());
        AnnotationAwareOrderComparator.sort(mappings);
        for (HandlerMapping mapping : mappings.subList(0, mappings.indexOf(pages))) {
            if (mapping.getHandler(request) != null) {
                return true;
            }
        }
        return false;
    }

    private static boolean targetsDispatcherServlet(HttpServletRequest request) {
        ServletRegistration servlet = request.getServletContext()
                .getServletRegistration(request.getHttpServletMapping().getServletName());
        // Only MockMvc has no registrations, and it has no other servlets.
        return servlet == null
                || DispatcherServlet.class.isAssignableFrom(ClassUtils.resolveClassName(
                        servlet.getClassName(), request.getServletContext().getClassLoader()));
    }

    /**
     * A request wrapper for trial lookups, which keeps the attributes that handler mappings set from changing the real
     * request.
     */
    private static final class TrialRequest extends HttpServletRequestWrapper {
        private final Map<String, @Nullable Object> attributeOverrides = new HashMap<>();

        TrialRequest(HttpServletRequest request) {
            super(request);
        }

        @Override
        public @Nullable Object getAttribute(String name) {
            return attributeOverrides.containsKey(name) ? attributeOverrides.get(name) : super.getAttribute(name);
        }

        @Override
        public void setAttribute(String name, @Nullable Object value) {
            attributeOverrides.put(name, value);
        }

        @Override
        public void removeAttribute(String name) {
            attributeOverrides.put(name, null);
        }
    }
}
