abstract class Context {
    Api api;
}
