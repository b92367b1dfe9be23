// Calls onValue with each value of a watch route, and onError when the connection is lost.
// Returns a function that stops watching.
export function watch(url, onValue, onError = () => {}) {
  let source, retry;
  function connect() {
    source = new EventSource(url);
    source.onmessage = (event) => onValue(JSON.parse(event.data));
    source.onerror = () => {
      onError();
      // EventSource reconnects after a broken connection, but gives up after an error status such as a proxy's 502.
      if (source.readyState === EventSource.CLOSED) {
        retry = setTimeout(connect, 1000 + Math.random() * 1000);
      }
    };
  }
  connect();
  return () => {
    clearTimeout(retry);
    source.close();
  };
}
