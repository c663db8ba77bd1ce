// Connects to one port of a job from an unrelated pod and prints the outcome. It runs there through `node -e`, with the
// arguments HOST PORT http2|nats and an optional certificate in CERT and KEY.

import net from 'node:net';
import tls from 'node:tls';

const [host, port, protocol] = process.argv.slice(1);
const { CERT: cert, KEY: key } = process.env;
const silentMilliseconds = 4000;

/** @param {string} said */
function end(said) {
  process.stdout.write(`${said}\n`);
  process.exit(0);
}

/** @param {import('node:net').Socket} socket */
function greet(socket) {
  const options = {
    socket,
    rejectUnauthorized: false,
    cert,
    key,
    ...(protocol === 'http2' && { ALPNProtocols: ['h2'] }),
  };
  const secured = tls.connect(options, () => {
    if (protocol === 'http2') secured.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  });
  secured.on('data', (data) => {
    const text = data.toString().trim();
    // The broker sends the first message.
    if (protocol === 'nats' && text.startsWith('INFO')) secured.write('CONNECT {"verbose":true}\r\nPING\r\n');
    else end(text.startsWith('-ERR') ? `refused: ${text}` : 'answered');
  });
  secured.on('error', (error) => end(`refused: ${error.message}`));
  secured.on('close', () => end('refused: closed'));
}

const timer = setTimeout(() => end('no connection'), silentMilliseconds);
const socket = net.connect({ host, port: Number(port) }, () => {
  clearTimeout(timer);
  setTimeout(() => end('silent'), silentMilliseconds);
  greet(socket);
});
socket.on('error', (error) => end(`no connection: ${error.message}`));
