// @ts-check

const event = encodeURIComponent(new URLSearchParams(location.search).get("event") ?? "1");
const seats = /** @type {HTMLElement} */ (document.getElementById("seats"));
const orders = /** @type {HTMLElement} */ (document.getElementById("orders"));
const form = document.forms[0];

// The browser reconnects by itself, and each new watch begins with the current value.
const live = new EventSource(`/events/${event}/live`);
live.onmessage = ({ data }) => (seats.textContent = data);
live.onerror = () => (seats.textContent = live.readyState === live.CLOSED ? "Cannot load this event" : "Reconnecting…");

form.onsubmit = async (submit) => {
  submit.preventDefault();
  const cart = { event, seats: form.seats.value, customer: form.customer.value };
  const line = orders.appendChild(document.createElement("li"));
  // `textContent` never turns a customer's input into HTML.
  line.textContent = `${cart.seats} for ${cart.customer}: `;
  const status = line.appendChild(new Text("…"));
  status.data = await checkOut(cart);
};

/**
 * Repeats the request until the order has ended. The order's number stays the same, so it is placed once.
 * @param {Record<string, string>} cart
 * @returns {Promise<string>} the final status, or the reason for a refusal
 */
async function checkOut(cart) {
  const order = Math.floor(Math.random() * Number.MAX_SAFE_INTEGER);
  for (;;) {
    try {
      const response = await fetch(`/orders/${order}?${new URLSearchParams(cart)}`, { method: "POST" });
      if (response.status !== 202 && response.status < 500) return await response.text();
    } catch {
      // The node may be restarting.
    }
    await new Promise((resolve) => setTimeout(resolve, 1000));
  }
}
