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
 * Predicts, from within a servlet filter, whether the node's pages will answer a request.
 *
 * <p>The path alone does not decide that. The application's own handlers take precedence over the pages, and one filter chain serves both the
 * application's port and the management port. A security rule that went by the path would also open those handlers.
 */
public final class PageRequests {
    private PageRequests() {}

    /** Returns whether the pages will answer the request. */
    public static boolean isForPages(HttpServletRequest request) {
        return findPagesMapping(request) != null;
    }

    /** Returns whether the pages will answer the request, and it carries the node's token. */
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
            // For example, a controller has the path but not the method. The dispatcher will stop there, too.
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

    /** Keeps the attributes that handler mappings set away from the real request. */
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
