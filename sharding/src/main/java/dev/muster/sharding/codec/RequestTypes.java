package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The requests of one entity type and their replies, as its class declares them. Immutable once its {@link TypeProtocol} is made. */
final class RequestTypes {
    private final Class<?> entity;
    private final String name;
    private final Map<String, Declared> byName = new HashMap<>();
    private final Map<Class<?>, Declared> byClass = new HashMap<>();

    /**
     * One request, with all that each message of its kind needs.
     *
     * @param name its wire name
     */
    record Declared(String name, TypeCodec request, TypeCodec reply) {
        Class<?> type() {
            return request.type().getRawClass();
        }
    }

    /** Fails unless each request that the class declares is among those that are handled. */
    RequestTypes(Class<?> entity, Set<Class<?>> handled) {
        this.entity = entity;
        this.name = WireNames.of(entity);
        requireComplete(entity, handled);
    }

    /** Checks a request, and returns its line of the protocol. */
    String add(Class<?> request, WireShape shape) {
        JavaType type = typeOf(request, entity);
        if (!request.isRecord()
                || request.getTypeParameters().length != type.getBindings().size()) {
            throw new IllegalArgumentException(WireNames.readable(request) + " has a handler in " + name
                    + " but is not a record without type parameters; requests must be");
        }
        if (WireNames.version(request) != 1) {
            throw new IllegalArgumentException(
                    WireNames.readable(request) + " is a request and has a version; only what is stored may have one");
        }
        JavaType reply = type.findTypeParameters(Request.class)[1];
        String where = WireNames.readable(request);
        put(new Declared(
                WireNames.of(request), new TypeCodec(type, where), new TypeCodec(reply, "the reply to " + where)));
        shape.addRequest(request);
        return name + " request " + WireNames.of(request) + shape.components(type, where) + " -> "
                + shape.describe(reply, "the reply to " + where);
    }

    /** The request of that class. */
    Declared of(Class<?> request) {
        Declared declared = byClass.get(request);
        if (declared == null) {
            throw new UnserializableMessage(name + " has no request " + request.getName());
        }
        return declared;
    }

    /** The request that has come; fails with {@link NotYet} when this release does not know it. */
    Declared of(Encoded encoded) {
        Declared declared = byName.get(encoded.name());
        if (declared == null) {
            throw new NotYet(name + " has no request [" + encoded.name() + "]");
        }
        return declared;
    }

    /** The type of a request to an entity. One that a generic class of entities declares may have the type parameters of that class. */
    static JavaType typeOf(Class<?> request, Class<?> entity) {
        int parameters = request.getTypeParameters().length;
        Class<?> outer = request.getEnclosingClass();
        if (parameters == 0 || outer == null || !outer.isAssignableFrom(entity)) {
            return WireCodec.types().constructType(request);
        }
        JavaType[] known = WireCodec.types().constructType(entity).findTypeParameters(outer);
        return known.length == parameters
                ? WireCodec.types().constructParametricType(request, known)
                : WireCodec.types().constructType(request);
    }

    private void put(Declared declared) {
        Declared other = byName.putIfAbsent(declared.name(), declared);
        if (other != null) {
            throw new IllegalArgumentException(name + " has two requests with the wire name " + declared.name() + ": "
                    + other.type().getName() + " and " + declared.type().getName()
                    + "; give one of them another with @Wire");
        }
        byClass.put(declared.type(), declared);
    }

    private static void requireComplete(Class<?> entity, Set<Class<?>> handled) {
        for (Class<?> protocol : protocols(entity, handled)) {
            for (Class<?> request : WireNames.leaves(protocol)) {
                if (!handled.contains(request)) {
                    throw new IllegalArgumentException(entity.getSimpleName() + " has no handler for "
                            + request.getSimpleName() + "; add on(" + request.getSimpleName()
                            + ".class, ...) to its constructor");
                }
            }
        }
    }

    /** The sealed interfaces of the handled requests, and the requests declared inside the entity's class. */
    private static Set<Class<?>> protocols(Class<?> entity, Set<Class<?>> handled) {
        Set<Class<?>> found = new LinkedHashSet<>();
        for (Class<?> type = entity; type != Entity.class && type != null; type = type.getSuperclass()) {
            Arrays.stream(type.getDeclaredClasses())
                    .filter(nested -> Request.class.isAssignableFrom(nested))
                    .filter(nested -> nested.isSealed() || nested.isRecord())
                    .forEach(found::add);
        }
        List<Class<?>> open = new ArrayList<>(handled);
        while (!open.isEmpty()) {
            for (Class<?> parent : open.remove(open.size() - 1).getInterfaces()) {
                if (parent.isSealed() && Request.class.isAssignableFrom(parent) && found.add(parent)) {
                    open.add(parent);
                }
            }
        }
        return found;
    }
}
