using System.Buffers.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Fuzzes the token parser, which runs before the client is authenticated.</summary>
public sealed class TokenFuzzTests : IDisposable
{
    readonly string keyFile = Path.GetTempFileName();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_malformed_JWT_is_rejected_as_unauthenticated_and_logs_no_stack_trace()
    {
        await File.WriteAllTextAsync(keyFile, new string('k', 64), Cancellation);
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            Cancellation,
            flags: $"--auth-token=jwt,sign-method=HS256,priv-key={keyFile}"
        );
        var parts = (await EnableAuthAsync(cluster[0])).Split('.');
        var kv = new KV.KVClient(cluster[0].Channel);
        var messages = new RandomMessages(new Random(Seeds.One()));
        for (var n = 0; n < FuzzHarness.Cases; n++)
        {
            var changed = parts.ToArray();
            changed[n % 2] = Base64Url.EncodeToString(messages.Damage(Base64Url.DecodeFromChars(parts[n % 2])));
            if (changed.SequenceEqual(parts))
                continue;
            var token = string.Join('.', changed);
            var request = new RangeRequest { Key = ByteString.CopyFromUtf8("a") };
            var failure = await Assert.ThrowsAsync<RpcException>(() =>
                kv.RangeAsync(request, [new("token", token)], cancellationToken: Cancellation).ResponseAsync
            );
            Assert.True(failure.StatusCode == StatusCode.Unauthenticated, $"{token}: {failure.Status}");
        }
        Assert.DoesNotContain(cluster[0].Log().Split('\n'), FuzzHarness.IsStackTrace);
    }

    public void Dispose() => File.Delete(keyFile);

    /// <returns>An auth token for root.</returns>
    static async Task<string> EnableAuthAsync(MemberProcess member)
    {
        var auth = new Auth.AuthClient(member.Channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" }, cancellationToken: Cancellation);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: Cancellation);
        await auth.AuthEnableAsync(new(), cancellationToken: Cancellation);
        var login = new AuthenticateRequest { Name = "root", Password = "secret" };
        return (await auth.AuthenticateAsync(login, cancellationToken: Cancellation)).Token;
    }
}
