# SPDX-License-Identifier: GPL-2.0-only
"""mock_devices.py DIRECTORY LAYER...: fence devices in a network namespace of their own.

Overlays /usr with each LAYER, replaces /dev, and serves these addresses on the loopback
interface, which is the only one:

    192.0.2.101 to 103    BMCs, with IPMI and Redfish; user "fence", password "secret"
    192.0.2.201, 202      APC PDUs with the outlets 1 to 8

A plug is off while DIRECTORY/off/NAME exists. Each switching is appended to DIRECTORY/switched,
and each syslog message to DIRECTORY/syslog.
"""

import http.server
import json
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import threading

BMCS = [f'192.0.2.{n}' for n in (101, 102, 103)]
PDUS = ['192.0.2.201', '192.0.2.202']
STATE = pathlib.Path(sys.argv[1])

SETUP = '''set -e
ip link set lo up
ip address add 192.0.2.1/24 dev lo
mkdir off dev
mount -t tmpfs none dev
mkdir dev/pts
mount -t devpts -o newinstance none dev/pts
ln -s pts/ptmx dev/ptmx
for node in null urandom tty; do : >dev/$node; mount --bind /dev/$node dev/$node; done
mount --rbind dev /dev
echo crashkernel=256M >cmdline  # for the action "monitor" of fence_kdump
mount --bind cmdline /proc/cmdline
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc \\
    -keyout key.pem -out cert.pem 2>/dev/null
mount -t overlay -o "lowerdir=$1" none /usr
'''
IPMI_CONF = '''name "bmc"
set_working_mc 0x20
startlan 1
addr {address} 623
priv_limit admin
allowed_auths_callback md5
allowed_auths_user md5
allowed_auths_operator md5
allowed_auths_admin md5
guid a123456789abcdefa123456789abcdef
endlan
chassis_control "{state}/chassis {address}"
user 2 true "fence" "secret" admin 10 md5
'''
IPMI_COMMANDS = '''mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02
mc_enable 0x20
'''
CHASSIS = '''#!/bin/sh
cd {state}
case "$2 $3 $4" in
"get power ") [ -e off/$1 ] && echo power:0 || echo power:1 ;;
"set power 0") [ -e soft-off ] || : >off/$1; echo "$1 off" >>switched ;;
"set power 1") rm -f off/$1; echo "$1 on" >>switched ;;
esac
'''


def is_off(name):
    return (STATE / 'off' / name).exists()


def switch(name, on):
    if on:
        (STATE / 'off' / name).unlink(missing_ok=True)
    else:
        (STATE / 'off' / name).touch()
    with open(STATE / 'switched', 'a') as log:
        print(name, 'on' if on else 'off', file=log)


def encode(tag, *parts):
    data = b''.join(parts)
    return bytes([tag, 0x82]) + len(data).to_bytes(2, 'big') + data


def decode(data):
    """Split BER into pairs of tag and contents."""
    items = []
    while data:
        start = 2 + (data[1] & 0x7f if data[1] & 0x80 else 0)
        end = start + (int.from_bytes(data[2:start], 'big') if data[1] & 0x80 else data[1])
        items.append((data[0], data[start:end]))
        data = data[end:]
    return items


INTEGER, STRING, OID, SEQUENCE = 2, 4, 6, 0x30
GET_NEXT, RESPONSE, SET, NO_SUCH_INSTANCE, END_OF_MIB = 0xa1, 0xa2, 0xa3, 0x81, 0x82
OUTLETS = bytes([43, 6, 1, 4, 1, 0x82, 0x3e, 1, 1, 4, 4, 2, 1])  # 1.3.6.1.4.1.318.1.1.4.4.2.1


def snmp_reply(address, request):
    version, community, (verb, pdu) = decode(decode(request)[0][1])
    request_id, _, _, (_, bindings) = decode(pdu)
    (_, oid), (_, value) = decode(decode(bindings)[0][1])
    if verb == SET:
        switch(f'{address}:{oid[-1]}', value == b'\1')
    table = {}
    for outlet in range(1, 9):
        table[OUTLETS + bytes([3, outlet])] = encode(
            INTEGER, b'\2' if is_off(f'{address}:{outlet}') else b'\1')
        table[OUTLETS + bytes([4, outlet])] = encode(STRING, b'Outlet %d' % outlet)
    if verb == GET_NEXT:
        following = min((key for key in table if key > oid), default=None)
        oid, value = following or oid, table.get(following, encode(END_OF_MIB))
    else:
        value = table.get(oid, encode(NO_SUCH_INSTANCE))
    no_error = encode(INTEGER, b'\0')
    return encode(SEQUENCE, encode(*version), encode(*community), encode(
        RESPONSE, encode(*request_id), no_error, no_error,
        encode(SEQUENCE, encode(SEQUENCE, encode(OID, oid), value))))


def serve_snmp(sock):
    while True:
        request, peer = sock.recvfrom(2000)
        sock.sendto(snmp_reply(sock.getsockname()[0], request), peer)


def serve_syslog(sock):
    while True:
        message = sock.recv(10000)
        with open(STATE / 'syslog', 'ab') as log:
            log.write(message + b'\n')


class Redfish(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({
            'Systems': {'@odata.id': '/systems'}, 'Members': [{'@odata.id': '/systems/1'}],
            'Actions': {'#ComputerSystem.Reset': {'target': '/reset'}},
            'PowerState': 'Off' if is_off(self.server.server_address[0]) else 'On'}).encode())

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        switch(self.server.server_address[0], body['ResetType'] == 'On')
        self.do_GET()

    def log_message(self, *_):
        pass


def start_bmc(address):
    (STATE / f'{address}.lan').write_text(IPMI_CONF.format(address=address, state=STATE))
    subprocess.Popen(['ipmi_sim', '-n', '-p', '-c', f'{address}.lan', '-f', 'ipmi.emu', '-s',
                      STATE], stdout=subprocess.DEVNULL, stdin=subprocess.DEVNULL)
    server = http.server.HTTPServer((address, 443), Redfish, bind_and_activate=False)
    server.socket.bind((address, 443))
    server.server_activate()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain('cert.pem', 'key.pem')
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def start_datagram_server(family, address, serve):
    sock = socket.socket(family, socket.SOCK_DGRAM)
    sock.bind(address)
    threading.Thread(target=serve, args=[sock], daemon=True).start()


def main():
    assert [name for _, name in socket.if_nameindex()
            if not name.startswith(('sit', 'tunl', 'ip', 'gre', 'erspan'))] == ['lo']
    assert os.getpid() == 1, 'the simulators must end with this process'
    os.chdir(STATE)
    subprocess.run(['sh', '-c', SETUP, 'sh', ':'.join(sys.argv[2:])], check=True)
    (STATE / 'ipmi.emu').write_text(IPMI_COMMANDS)
    (STATE / 'chassis').write_text(CHASSIS.format(state=STATE))
    (STATE / 'chassis').chmod(0o700)
    for address in BMCS:
        start_bmc(address)
    for address in PDUS:
        start_datagram_server(socket.AF_INET, (address, 161), serve_snmp)
    start_datagram_server(socket.AF_UNIX, '/dev/log', serve_syslog)
    print('ready', flush=True)
    sys.stdin.read()


if __name__ == '__main__':
    main()
