using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Testing.Load;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Sends malicious TLS handshakes to the client and peer ports of a real member. Uses the same settings as
/// <see cref="FuzzTests"/>.
/// </summary>
[Soak(Shard.Hostile)]
public sealed class HandshakeFuzzTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>
    /// The time to wait for the member to close a connection. The member's handshake timeout is five seconds, and the
    /// additional time is headroom for a busy machine.
    /// </summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(40);

    readonly ClusterCertificates certificates = new();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Sends ClientHello messages that are truncated, corrupted or followed by random data.</summary>
    [Fact]
    public Task Malformed_ClientHello_messages_are_rejected() =>
        FuzzAsync(
            async (member, random) =>
            {
                var hello = await ClientHelloAsync();
                for (var n = 0; n < FuzzHarness.Cases / 10; n++)
                {
                    using var connection = await RawConnection.OpenAsync(Port(member, n), Cancellation);
                    var mutated = hello.ToArray();
                    for (var changes = random.Next(5); changes > 0; changes--)
                        mutated[random.Next(mutated.Length)] = (byte)random.Next(256);
                    await connection.TrySendAsync(
                        mutated.AsMemory(0, random.Next(4) == 0 ? random.Next(mutated.Length) : mutated.Length),
                        Cancellation
                    );
                    var more = new byte[random.Next(300)];
                    random.NextBytes(more);
                    await connection.TrySendAsync(more, Cancellation);
                    connection.Finish();
                    await WaitForCloseAsync(connection);
                }
            }
        );

    [Fact]
    public Task A_handshake_sent_one_byte_at_a_time_times_out() =>
        FuzzAsync(
            async (member, random) =>
            {
                const int count = 200;
                var hello = await ClientHelloAsync();
                await Task.WhenAll(
                    Enumerable
                        .Range(0, count)
                        .Select(async n =>
                        {
                            using var connection = await RawConnection.OpenAsync(Port(member, n), Cancellation);
                            var ended = WaitForCloseAsync(connection);
                            // Send slowly enough that the handshake never completes, but never let the connection go
                            // idle.
                            for (var at = 0; at < hello.Length && !ended.IsCompleted; at++)
                            {
                                if (!await connection.TrySendAsync(hello.AsMemory(at, 1), Cancellation))
                                    break;
                                await Task.WhenAny(ended, Task.Delay(100, Cancellation));
                            }

                            await ended;
                        })
                );
            }
        );

    /// <summary>
    /// Half of the connections complete the handshake and then stay idle. The other half never start the handshake. The
    /// well-behaved client must be served throughout.
    /// </summary>
    [Fact]
    public Task A_thousand_idle_connections_do_not_delay_other_clients() =>
        FuzzAsync(
            async (member, _) =>
            {
                const int count = 1000;
                var idle = new List<IDisposable>();
                try
                {
                    for (var n = 0; n < count; n++)
                    {
                        var client = new TcpClient();
                        idle.Add(client);
                        await client.ConnectAsync(IPAddress.Loopback, member.ClientPort, Cancellation);
                        if (n % 2 != 0)
                            continue;
                        var tls = new SslStream(client.GetStream());
                        idle.Add(tls);
                        var options = certificates.ForClients();
                        options.TargetHost = "127.0.0.1";
                        options.ApplicationProtocols = [SslApplicationProtocol.Http2];
                        await tls.AuthenticateAsClientAsync(options, Cancellation);
                    }

                    await member.WaitUntilReadyAsync(Cancellation);
                }
                finally
                {
                    idle.ForEach(connection => connection.Dispose());
                }
            }
        );

    /// <summary>
    /// The member computes a signature for each ClientHello, while a client that disconnects immediately does almost no
    /// work.
    /// </summary>
    [Fact]
    public Task Abandoned_handshakes_leak_no_resources() =>
        FuzzAsync(
            async (member, _) =>
            {
                var hello = await ClientHelloAsync();
                for (var n = 0; n < FuzzHarness.Cases; n++)
                {
                    using var connection = await RawConnection.OpenAsync(Port(member, n), Cancellation);
                    await connection.TrySendAsync(hello, Cancellation);
                }
            }
        );

    static int Port(MemberProcess member, int n) => n % 2 == 0 ? member.ClientPort : member.PeerPort;

    Task FuzzAsync(Func<MemberProcess, Random, Task> attack) =>
        FuzzHarness.RunOnSingleMemberAsync(attack, certificates, output, Cancellation);

    /// <summary>Captures a ClientHello by starting a handshake on a memory stream, which never responds.</summary>
    static async Task<byte[]> ClientHelloAsync()
    {
        using var wire = new MemoryStream();
        await using var tls = new SslStream(wire, leaveInnerStreamOpen: true);
        await Assert.ThrowsAsync<IOException>(() =>
            tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1" }, Cancellation)
        );
        return wire.ToArray();
    }

    static Task<long> WaitForCloseAsync(RawConnection connection) =>
        connection.ReadToEndAsync(Cancellation).WaitAsync(CloseTimeout, Cancellation);

    public void Dispose() => certificates.Dispose();
}
