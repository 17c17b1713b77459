using System.Collections.Immutable;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Node.Configuration;
using Store.Protocol.Etcdserverpb;
using Store.Raft;

namespace Store.Discovery;

/// <summary>
/// Implements etcd's v3 discovery, in which another etcd or StoreCluster cluster stores the member list. An
/// administrator writes the cluster size to "/_etcd/registry/TOKEN/_config/size". Each member registers itself at
/// ".../members/ID" as "name=url", and the members with the lowest create revisions make up the cluster.
/// </summary>
/// <remarks>
/// Members poll once per second instead of watching. Discovery takes seconds and happens once per cluster, and polling
/// has no state that could be lost.
/// </remarks>
sealed class DiscoveryService(
    DiscoveryOptions.Service options,
    InitialMember self,
    NodeId id,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    readonly string registry = $"/_etcd/registry/{options.Token}";

    /// <summary>Registers this member, waits until all members have registered, and returns them.</summary>
    /// <exception cref="BootException">The token does not exist, or its cluster is full.</exception>
    public async Task<ImmutableArray<InitialMember>> FindAsync(CancellationToken cancellationToken)
    {
        var lastError = "";
        for (var attempt = 0; ; attempt++)
        {
            var endpoint = options.Endpoints[attempt % options.Endpoints.Length];
            try
            {
                if (await PollAsync(endpoint, cancellationToken) is { } members)
                    return members;
            }
            catch (RpcException exception) when (!cancellationToken.IsCancellationRequested)
            {
                if (lastError != exception.Status.Detail)
                    DiscoveryLog.DiscoveryUnreachable(logger, endpoint.ToString(), lastError = exception.Status.Detail);
            }

            await Task.Delay(PollInterval, time, cancellationToken);
        }
    }

    /// <summary>Polls the registry once. Returns the members, or <c>null</c> if some have not registered yet.</summary>
    async Task<ImmutableArray<InitialMember>?> PollAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        using var channel = GrpcChannel.ForAddress(
            endpoint,
            new() { HttpHandler = options.Tls.CreateHandler(endpoint), DisposeHttpClient = true }
        );
        var credentials = await CredentialsAsync(channel, cancellationToken);
        CallOptions Call() => new(credentials, Deadline, cancellationToken);
        var kv = new KV.KVClient(channel);
        var size = await SizeAsync(kv, Call());
        var registered = await MembersAsync(kv, Call());
        var key = $"{registry}/members/{id}";
        var position = registered.FindIndex(member => member.Key == key);
        if (position < 0 && registered.Count >= size)
            throw new BootException(
                $"discovery: cluster is full: {size} members have already registered with the token {options.Token};"
                    + $" use a new token, or join with --initial-cluster-state=existing"
            );
        if (position < 0)
        {
            var contents = string.Join(',', self.PeerUrls.Select(url => $"{self.Name}={url}"));
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(contents) };
            await kv.PutAsync(put, Call());
            registered = await MembersAsync(kv, Call());
            position = registered.FindIndex(member => member.Key == key);
        }

        // Several members may register for the last slot concurrently. The create revision determines the winner.
        if (position >= size)
            throw new BootException(
                $"discovery: cluster is full: another member took the last slot for the token {options.Token}"
            );
        return registered.Count < size
            ? null
            :
            [
                .. registered
                    .Take(size)
                    .Select(member => Parse(member.Value))
                    .OrderBy(member => member.Name, StringComparer.Ordinal),
            ];
    }

    DateTime Deadline => time.GetUtcNow().UtcDateTime + options.RequestTimeout;

    async Task<Metadata> CredentialsAsync(GrpcChannel channel, CancellationToken cancellationToken)
    {
        if (options.User.Length == 0)
            return [];
        var request = new AuthenticateRequest { Name = options.User, Password = options.Password };
        var response = await new Auth.AuthClient(channel).AuthenticateAsync(request, null, Deadline, cancellationToken);
        return new() { { "token", response.Token } };
    }

    async Task<int> SizeAsync(KV.KVClient kv, CallOptions call)
    {
        var found = await kv.RangeAsync(new() { Key = ByteString.CopyFromUtf8(registry + "/_config/size") }, call);
        if (found.Kvs is not [var entry])
            throw new BootException(
                $"discovery: size key not found: write the number of members to {registry}/_config/size first"
            );
        return
            int.TryParse(entry.Value.ToStringUtf8(), NumberStyles.None, CultureInfo.InvariantCulture, out var size)
            && size > 0
            ? size
            : throw new BootException(
                $"discovery: size key is bad: {registry}/_config/size must be the number of members, not"
                    + $" '{entry.Value.ToStringUtf8()}'"
            );
    }

    async Task<List<(string Key, string Value)>> MembersAsync(KV.KVClient kv, CallOptions call)
    {
        var range = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(registry + "/members/"),
            RangeEnd = ByteString.CopyFromUtf8(registry + "/members0"), // '0' follows '/', so this is a prefix range.
            SortTarget = RangeRequest.Types.SortTarget.Create,
            SortOrder = RangeRequest.Types.SortOrder.Ascend,
        };
        var found = await kv.RangeAsync(range, call);
        return [.. found.Kvs.Select(entry => (entry.Key.ToStringUtf8(), entry.Value.ToStringUtf8()))];
    }

    InitialMember Parse(string contents)
    {
        var parts = contents.Split(',').Select(part => part.Split('=', 2)).ToArray();
        if (
            parts.Any(part => part is not [{ Length: > 0 }, { Length: > 0 }])
            || parts.Select(part => part[0]).Distinct(StringComparer.Ordinal).Count() != 1
        )
            throw new BootException(
                $"discovery: the registration '{contents}' under {registry}/members/ does not have the form"
                    + $" name=url,..."
            );
        return new(parts[0][0], [.. parts.Select(part => part[1]).Order(StringComparer.Ordinal)]);
    }
}
