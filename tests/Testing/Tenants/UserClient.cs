using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Tenants;

namespace Testing;

/// <summary>A connection to one member, on which every call is authenticated as one user.</summary>
public sealed class UserClient : IDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    readonly GrpcChannel channel;

    UserClient(string user, GrpcChannel channel, string? token, string[] flags)
    {
        (User, this.channel, Token, Flags) = (user, channel, token, flags);
        Invoker = token is null ? channel.CreateCallInvoker() : channel.Intercept(WithToken);
    }

    public string User { get; }

    /// <summary>The authentication token, or <c>null</c> if the client presents a certificate.</summary>
    public string? Token { get; }

    /// <summary>The flags with which etcdctl and the store's commands connect as this user.</summary>
    public string[] Flags { get; }

    public CallInvoker Invoker { get; }

    public KV.KVClient Kv => new(Invoker);
    public Lease.LeaseClient Leases => new(Invoker);
    public Watch.WatchClient Watch => new(Invoker);
    public Auth.AuthClient Auth => new(Invoker);
    public Maintenance.MaintenanceClient Maintenance => new(Invoker);
    public HistoryService.HistoryServiceClient History => new(Invoker);
    public TenantService.TenantServiceClient Tenants => new(Invoker);

    /// <summary>Writes a key and returns the revision.</summary>
    public async Task<long> PutAsync(string key, string value = "", long lease = 0)
    {
        var put = new PutRequest
        {
            Key = ByteString.CopyFromUtf8(key),
            Value = ByteString.CopyFromUtf8(value),
            Lease = lease,
        };
        return (await Kv.PutAsync(put, deadline: DateTime.UtcNow + Timeout)).Header.Revision;
    }

    /// <summary>Returns the value of a key, or <c>null</c> if the key does not exist.</summary>
    public async Task<string?> GetAsync(string key, long revision = 0)
    {
        var range = new RangeRequest { Key = ByteString.CopyFromUtf8(key), Revision = revision };
        var response = await Kv.RangeAsync(range, deadline: DateTime.UtcNow + Timeout);
        return response.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    public void Dispose() => channel.Dispose();

    /// <summary>Connects without TLS, with a token that another process has obtained.</summary>
    public static UserClient FromToken(string url, string token) =>
        new(user: "", GrpcChannel.ForAddress(url, new() { MaxReceiveMessageSize = null }), token, flags: []);

    /// <summary>Connects with a certificate, or without one with <see cref="TenantCluster.PasswordOf"/>.</summary>
    public static async Task<UserClient> ConnectAsync(
        MemberProcess member,
        string user,
        ClusterCertificates? certificates,
        CancellationToken cancellationToken
    )
    {
        if (certificates is not null)
            return ConnectWithCertificate(member, user, certificates);
        var password = TenantCluster.PasswordOf(user);
        var response = await new Auth.AuthClient(member.Channel).AuthenticateAsync(
            new() { Name = user, Password = password },
            cancellationToken: cancellationToken
        );
        string[] flags = [$"--endpoints={member.ClientUrl}", $"--user={user}:{password}"];
        return new(user, member.NewChannel(), response.Token, flags);
    }

    internal static UserClient ConnectWithCertificate(
        MemberProcess member,
        string user,
        ClusterCertificates certificates
    )
    {
        var (certificateFile, keyFile) = (certificates.Files[user + ".crt"], certificates.Files[user + ".key"]);
        lock (certificates.Files)
            if (!File.Exists(keyFile))
                certificates.IssueClient(user);
        var handler = new SocketsHttpHandler { SslOptions = certificates.ForUser(user) };
        var options = new GrpcChannelOptions
        {
            MaxReceiveMessageSize = null,
            HttpHandler = handler,
            DisposeHttpClient = true,
        };
        string[] flags =
        [
            $"--endpoints={member.ClientUrl}",
            certificates.EtcdctlFlags[0],
            $"--cert={certificateFile}",
            $"--key={keyFile}",
        ];
        return new(user, GrpcChannel.ForAddress(member.ClientUrl, options), null, flags);
    }

    Metadata WithToken(Metadata headers) => [.. headers, new("token", Token!)];
}
