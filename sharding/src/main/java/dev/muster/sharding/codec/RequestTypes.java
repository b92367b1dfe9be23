package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The requests of one entity type and their replies, as its class declares them. Immutable once its {@link TypeProtocol} is made. */
final class RequestTypes {
    private final Class<?> entity;
    private final String name;
    private final Map<String, JavaType> requestsByName = new LinkedHashMap<>();
    private final Map<Class<?>, JavaType> repliesByRequest = new LinkedHashMap<>();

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
        put(type);
        shape.addRequest(request);
        repliesByRequest.put(request, reply);
        String where = WireNames.readable(request);
        return name + " request " + WireNames.of(request) + shape.components(type, where) + " -> "
                + shape.describe(reply, "the reply to " + where);
    }

    /** The type that a request is encoded as. */
    JavaType requestType(Class<?> request) {
        JavaType type = requestsByName.get(WireNames.of(request));
        if (type == null || type.getRawClass() != request) {
            throw new UnserializableMessage(name + " has no request " + request.getName());
        }
        return type;
    }

    JavaType requestType(Encoded encoded) {
        JavaType type = requestsByName.get(encoded.name());
        if (type == null) {
            throw new NotYet(name + " has no request [" + encoded.name() + "]");
        }
        return type;
    }

    JavaType replyType(Class<?> request) {
        JavaType type = repliesByRequest.get(request);
        if (type == null) {
            throw new UnserializableMessage(name + " has no request " + request.getName());
        }
        return type;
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

    private void put(JavaType request) {
        String wireName = WireNames.of(request.getRawClass());
        JavaType other = requestsByName.putIfAbsent(wireName, request);
        if (other != null) {
            throw new IllegalArgumentException(name + " has two requests with the wire name " + wireName + ": "
                    + other.getRawClass().getName() + " and "
                    + request.getRawClass().getName()
                    + "; give one of them another with @Wire");
        }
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
