using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A CoreDNS process that serves the zone "test" from etcd, without a cache or an upstream server.</summary>
sealed class CoreDns : IDisposable
{
    const int HeaderBytes = 12;

    readonly int port = Ports.Allocate();
    readonly LoggedProcess process;

    public CoreDns(string programs, string directory, IEnumerable<string> endpoints)
    {
        var corefile = Path.Combine(directory, "Corefile");
        File.WriteAllText(
            corefile,
            $$"""
            test:{{port}} {
                bind 127.0.0.1
                errors
                etcd {
                    endpoint {{string.Join(' ', endpoints)}}
                }
            }
            """
        );
        process = new("CoreDNS", new ProcessStartInfo(Path.Combine(programs, "coredns"), ["-conf", corefile]));
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Stores the address of NAME.test.</summary>
    public static async Task RegisterAsync(MemberProcess member, string name, IPAddress address) =>
        await new KV.KVClient(member.Channel).PutAsync(
            new()
            {
                Key = ByteString.CopyFromUtf8($"/skydns/test/{name}"),
                Value = ByteString.CopyFromUtf8($$"""{"host":"{{address}}"}"""),
            },
            cancellationToken: Token
        );

    /// <summary>Returns the address of NAME.test, or <c>null</c> if the response contains none.</summary>
    public async Task<IPAddress?> ResolveAsync(string name)
    {
        // One question for an A record. CoreDNS gives up on etcd after five seconds, and then responds with an error.
        byte[] header = [0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0];
        byte[] query = [.. header, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), 4, .. "test"u8, 0, 0, 1, 0, 1];
        using var client = new UdpClient(AddressFamily.InterNetwork);
        client.Connect(IPAddress.Loopback, port);
        await client.SendAsync(query, Token);
        var response = (await client.ReceiveAsync(Token).AsTask().WaitAsync(Wait.DefaultTimeout, Token)).Buffer;
        var hasOnlyOneAnswer = response.AsSpan(6..HeaderBytes) is [0, 1, 0, 0, 0, 0];
        return hasOnlyOneAnswer ? new IPAddress(response.AsSpan(^4)) : null;
    }

    public void Dispose() => process.Dispose();
}
