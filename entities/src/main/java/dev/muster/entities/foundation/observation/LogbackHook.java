package dev.muster.entities.foundation.observation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggerContextListener;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.slf4j.ILoggerFactory;
import org.slf4j.Marker;

/**
 * A Logback filter that runs an action before every logger call and survives reconfiguration. This class is loaded only
 * if Logback is the backend.
 */
final class LogbackHook extends TurboFilter implements LoggerContextListener {
    private final Runnable beforeLogCall;
    private final Runnable whenStopped;

    private LogbackHook(Runnable beforeLogCall, Runnable whenStopped) {
        this.beforeLogCall = beforeLogCall;
        this.whenStopped = whenStopped;
    }

    /** Installs the hook. Returns false if the Logback in use is not the one visible to Muster's class loader. */
    static boolean install(ILoggerFactory backend, Runnable beforeLogCall, Runnable whenStopped) {
        if (!(backend instanceof LoggerContext context)) {
            return false;
        }
        LogbackHook hook = new LogbackHook(beforeLogCall, whenStopped);
        context.addListener(hook);
        hook.onReset(context);
        return true;
    }

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, String format, Object[] arguments, Throwable failure) {
        beforeLogCall.run();
        return FilterReply.NEUTRAL;
    }

    /** Registers this filter in first position, so that other filters can use the MDC. */
    @Override
    public void onReset(LoggerContext context) {
        start();
        context.getTurboFilterList().add(0, this);
    }

    @Override
    public boolean isResetResistant() {
        return true;
    }

    @Override
    public void onStart(LoggerContext context) {}

    @Override
    public void onStop(LoggerContext context) {
        context.getTurboFilterList().remove(this);
        whenStopped.run();
    }

    @Override
    public void onLevelChange(Logger logger, Level level) {}
}
