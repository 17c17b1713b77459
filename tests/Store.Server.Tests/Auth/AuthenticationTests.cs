using System.Text;
using Grpc.Core;
using Store.Api.Tokens;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests authentication, tokens and passwords on a real member.</summary>
[Tier2]
public sealed class AuthenticationTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("token-keys-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task Authenticate_requires_authentication_to_be_enabled_and_the_correct_password()
    {
        await using var store = await AuthEnabledStore.StartAsync();
        Task AssertFailsAsync(string name, string password) =>
            AssertRejectedAsync(
                StatusCode.InvalidArgument,
                "etcdserver: authentication failed, invalid user ID or password",
                () => store.AuthenticateAsync(name, password)
            );
        await AssertFailsAsync("alice", "wrong");
        await AssertFailsAsync("alice", "");
        await AssertFailsAsync("unknown", "wrong");
        await store.Users.UserAddAsync(
            new()
            {
                Name = "machine",
                Options = new() { NoPassword = true },
            },
            store.Root,
            cancellationToken: Token
        );
        await AssertRejectedAsync(
            StatusCode.Unknown,
            "auth: authentication failed, password was given for no password user",
            () => store.AuthenticateAsync("machine", "")
        );
        await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: user name is empty", async () =>
            await store.Users.UserAddAsync(new() { Password = "x" }, store.Root, cancellationToken: Token)
        );
        await AssertRejectedAsync(StatusCode.Unknown, "bcrypt: password length exceeds 72 bytes", async () =>
            await store.Users.UserAddAsync(
                new() { Name = "long", Password = new string('x', 73) },
                store.Root,
                cancellationToken: Token
            )
        );
        await store.Users.AuthDisableAsync(new(), store.Root, cancellationToken: Token);
        await AssertRejectedAsync(StatusCode.FailedPrecondition, "etcdserver: authentication is not enabled", () =>
            store.AuthenticateAsync("alice")
        );
        await store.PutAsync("x", []);
        await store.PutAsync("x", new() { { "token", "ignored token" } });
    }

    [Fact]
    public async Task A_simple_token_has_16_letters_and_a_log_index_and_expires_when_idle()
    {
        await using var store = await AuthEnabledStore.StartAsync("--auth-token-ttl=5");
        Assert.Matches("^[a-zA-Z]{16}\\.[0-9]+$", store.Alice.GetValue("token"));
        // Each use extends the token's lifetime, so the token remains valid beyond its five-second TTL.
        var end = DateTime.UtcNow.AddSeconds(7);
        while (DateTime.UtcNow < end)
        {
            await store.PutAsync("a", store.Alice);
            await Task.Delay(200, Token);
        }

        await AssertInvalidTokenAsync(() => store.PutAsync("a", store.Bob));
        await AssertInvalidTokenAsync(() => store.PutAsync("a", new() { { "token", "abcdefghijklmnop.9999999" } }));
        await AssertInvalidTokenAsync(() => store.PutAsync("a", new() { { "token", "" } }));
        await store.PutAsync("a", new() { { "authorization", store.Alice.GetValue("token")! } });
        await store.PutAsync("a", new() { { "authorization", "Bearer " + store.Alice.GetValue("token") } });
    }

    [Fact]
    public async Task A_token_is_invalidated_by_a_password_change_or_user_deletion_but_not_by_other_changes()
    {
        await using var store = await AuthEnabledStore.StartAsync();
        await store.Users.UserAddAsync(new() { Name = "carol", Password = "c" }, store.Root, cancellationToken: Token);
        await store.PutAsync("a", store.Alice);
        await store.Users.UserChangePasswordAsync(
            new() { Name = "alice", Password = "new" },
            store.Root,
            cancellationToken: Token
        );
        await AssertInvalidTokenAsync(() => store.PutAsync("a", store.Alice));
        var alice = await store.AuthenticateAsync("alice", "new");
        await store.PutAsync("a", alice);
        await store.Users.UserRevokeRoleAsync(
            new() { Name = "alice", Role = "ab" },
            store.Root,
            cancellationToken: Token
        );
        await AssertDeniedAsync(() => store.PutAsync("a", alice));
        await store.Users.UserDeleteAsync(new() { Name = "alice" }, store.Root, cancellationToken: Token);
        await AssertInvalidTokenAsync(() => store.PutAsync("a", alice));
    }

    [Fact]
    public async Task A_signed_token_expires_after_its_TTL_and_is_stale_after_users_or_roles_change()
    {
        var files = TokenKeyFile.Create("ES256");
        await File.WriteAllBytesAsync(Path.Combine(directory, "key"), files.Secret, Token);
        await using var store = await AuthEnabledStore.StartAsync(
            $"--auth-token=jwt,sign-method=ES256,priv-key={directory}/key,ttl=15s"
        );
        await store.PutAsync("a", store.Alice);
        await AssertDeniedAsync(() => store.PutAsync("x", store.Alice));
        await store.Users.UserAddAsync(new() { Name = "carol", Password = "c" }, store.Root, cancellationToken: Token);
        await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", () =>
            store.PutAsync("a", store.Alice)
        );
        await AssertRejectedAsync(StatusCode.InvalidArgument, "etcdserver: revision of auth store is old", () =>
            store.GetAsync("a", store.Alice)
        );
        var alice = await store.AuthenticateAsync("alice");
        await store.PutAsync("a", alice);
        var foreign = JwtCodec.Write(
            new("root", 100, DateTimeOffset.UtcNow.AddMinutes(1)),
            TokenKeyFile.Create("ES256").Load("ES256")
        );
        await AssertInvalidTokenAsync(() => store.PutAsync("a", new() { { "token", foreign } }));
        // This token was issued before a restore that rolled back the auth revision.
        var former = JwtCodec.Write(
            new("root", 100, DateTimeOffset.UtcNow.AddMinutes(1)) { Incarnation = 7 },
            files.Load("ES256")
        );
        await AssertInvalidTokenAsync(() => store.PutAsync("a", new() { { "token", former } }));
        await AssertInvalidTokenAsync(async () =>
        {
            for (
                var end = DateTimeOffset.UtcNow.AddSeconds(60);
                DateTimeOffset.UtcNow < end;
                await Task.Delay(50, Token)
            )
                await store.PutAsync("a", alice);
        });
    }

    [Fact]
    public async Task A_member_with_only_the_public_key_cannot_issue_tokens()
    {
        var files = TokenKeyFile.Create("RS256");
        await File.WriteAllBytesAsync(Path.Combine(directory, "pub"), files.PublicKey!, Token);
        var rejected = await Assert.ThrowsAsync<RpcException>(() =>
            AuthEnabledStore.StartAsync($"--auth-token=jwt,sign-method=RS256,pub-key={directory}/pub")
        );
        Assert.Equal(
            (StatusCode.Unknown, "auth: token signing attempted with verify-only key"),
            (rejected.StatusCode, rejected.Status.Detail)
        );
    }

    /// <summary>Covers CVE-2021-28235. Only the hash of a password is stored, and tokens are never logged.</summary>
    [Fact]
    public async Task Passwords_are_not_written_to_logs_or_to_disk()
    {
        await using var store = await AuthEnabledStore.StartAsync("--log-level=debug");
        await Assert.ThrowsAsync<RpcException>(() => store.AuthenticateAsync("alice", "Wrong-Password-Of-Alice"));
        await store.Users.UserChangePasswordAsync(
            new() { Name = "bob", Password = "New-Password-Of-Bob" },
            store.Root,
            cancellationToken: Token
        );
        await store.PutAsync("a", store.Alice);
        Assert.Equal(0, await store.Process.StopAsync());
        string[] secrets =
        [
            "root-secret",
            "alice-secret",
            "bob-secret",
            "Wrong-Password-Of-Alice",
            "New-Password-Of-Bob",
        ];
        var files = Directory.GetFiles(store.Process.DirectoryPath, "*", SearchOption.AllDirectories);
        var contents = files.Select(file => Encoding.Latin1.GetString(File.ReadAllBytes(file))).ToList();
        Assert.Contains(contents, text => text.Contains("$2a$04$", StringComparison.Ordinal));
        foreach (var secret in secrets)
        {
            Assert.DoesNotContain(contents, text => text.Contains(secret, StringComparison.Ordinal));
            Assert.DoesNotContain(secret, store.Process.Log(), StringComparison.Ordinal);
        }

        Assert.DoesNotContain(store.Alice.GetValue("token")!, store.Process.Log(), StringComparison.Ordinal);
    }

    static Task AssertInvalidTokenAsync(Func<Task> call) =>
        AssertRejectedAsync(StatusCode.Unauthenticated, "etcdserver: invalid auth token", call);
}
