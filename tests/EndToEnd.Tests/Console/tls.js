// Gives a story and its browser the client certificate in STORE_CERT and STORE_KEY, and the CA in STORE_CA.
'use strict';
const { execFileSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const https = require('node:https');
const path = require('node:path');
const { json } = require('node:stream/consumers');

const { STORE_CA: ca, STORE_CERT: cert, STORE_KEY: key } = process.env;

async function postWithCertificate(url, headers, body) {
  const request = https.request(url, {
    method: 'POST',
    // The gateway accepts a certificate with a common name only from its own pages.
    headers: { ...headers, 'Sec-Fetch-Site': 'same-origin' },
    ...{ ca: fs.readFileSync(ca), cert: fs.readFileSync(cert), key: fs.readFileSync(key) },
  });
  const [response] = await once(request.end(body), 'response');
  return json(response);
}

/** Prepares a home directory in which Chromium presents the certificate unasked, and returns its profile's path. */
function createProfile(home, origin) {
  const [database, bundle, profile] = ['.pki/nssdb', 'client.p12', 'profile'].map(name => path.join(home, name));
  fs.mkdirSync(database, { recursive: true });
  execFileSync('certutil', ['-d', `sql:${database}`, '-N', '--empty-password']);
  execFileSync('certutil', ['-d', `sql:${database}`, '-A', '-n', 'store', '-t', 'C,,', '-i', ca]);
  execFileSync('openssl', ['pkcs12', '-export', '-in', cert, '-inkey', key, '-out', bundle, '-passout', 'pass:test']);
  execFileSync('pk12util', ['-d', `sql:${database}`, '-i', bundle, '-W', 'test']);
  const origins = [origin, origin.replace('127.0.0.1', 'localhost')];
  const selection = Object.fromEntries(origins.map(one => [`${one},*`, { setting: { filters: [{}] } }]));
  const preferences = { profile: { content_settings: { exceptions: { auto_select_certificate: selection } } } };
  fs.mkdirSync(path.join(profile, 'Default'), { recursive: true });
  fs.writeFileSync(path.join(profile, 'Default/Preferences'), JSON.stringify(preferences));
  return profile;
}

module.exports = { createProfile, postWithCertificate, usesTls: !!ca };
