using System.Collections.Frozen;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Tenants;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Forwards the console's JSON requests to a member as gRPC calls. The member's own gateway cannot be used, because,
/// like etcd's, it does not identify users by their client certificates.
/// </summary>
sealed class MemberForwarder(MemberConnection connection)
{
    /// <summary>
    /// The methods that the console calls, by gateway path. The browser cannot use the credentials for anything else,
    /// such as adding users or removing members.
    /// </summary>
    public static readonly FrozenDictionary<string, MethodDescriptor> Methods = new Dictionary<string, MethodDescriptor>
    {
        ["auth/authenticate"] = Auth.Descriptor.FindMethodByName("Authenticate"),
        ["auth/role/get"] = Auth.Descriptor.FindMethodByName("RoleGet"),
        ["auth/role/list"] = Auth.Descriptor.FindMethodByName("RoleList"),
        ["auth/status"] = Auth.Descriptor.FindMethodByName("AuthStatus"),
        ["auth/user/get"] = Auth.Descriptor.FindMethodByName("UserGet"),
        ["auth/user/list"] = Auth.Descriptor.FindMethodByName("UserList"),
        ["cluster/member/list"] = Cluster.Descriptor.FindMethodByName("MemberList"),
        ["kv/range"] = KV.Descriptor.FindMethodByName("Range"),
        ["kv/txn"] = KV.Descriptor.FindMethodByName("Txn"),
        ["lease/leases"] = Lease.Descriptor.FindMethodByName("LeaseLeases"),
        ["lease/timetolive"] = Lease.Descriptor.FindMethodByName("LeaseTimeToLive"),
        ["maintenance/alarm"] = Maintenance.Descriptor.FindMethodByName("Alarm"),
        ["maintenance/status"] = Maintenance.Descriptor.FindMethodByName("Status"),
        ["tenant/list"] = TenantService.Descriptor.FindMethodByName("List"),
        ["watch"] = Watch.Descriptor.FindMethodByName("Watch"),
    }
        .Concat(HistoryService.Descriptor.Methods.ToDictionary(method => $"history/{method.Name.ToLowerInvariant()}"))
        .ToFrozenDictionary(route => "/v3/" + route.Key, route => route.Value);

    public async Task CallAsync(JsonExchange exchange, MethodDescriptor method)
    {
        var (request, aborted) = (await exchange.ReadAsync(method.InputType), exchange.Http.RequestAborted);
        var responses = connection.Member.StreamAsync(
            (channel, headers) =>
                channel
                    .CreateCallInvoker()
                    .AsyncServerStreamingCall(
                        ClientMethodOf(method),
                        host: null,
                        new(connection.WithTenant(WithBrowserToken(headers, exchange)), cancellationToken: aborted),
                        request
                    ),
            aborted
        );
        await foreach (var response in responses)
            await (method.IsServerStreaming ? exchange.SendAsync(response) : exchange.RespondAsync(response));
    }

    public Task MetricsAsync(JsonExchange exchange) =>
        connection.Member.InvokeAsync(
            async (_, headers) =>
            {
                var (http, token) = (exchange.Http, WithBrowserToken(headers, exchange).GetValue("token"));
                using var response = await connection.Member.GetAsync("/metrics", token, http.RequestAborted);
                http.Response.StatusCode = (int)response.StatusCode;
                http.Response.ContentType = "text/plain; charset=utf-8";
                await response.Content.CopyToAsync(http.Response.Body, http.RequestAborted);
                return true;
            },
            exchange.Http.RequestAborted
        );

    /// <summary>Adds the token of a user who has logged in on the page, unless the command has its own.</summary>
    static Metadata WithBrowserToken(Metadata headers, JsonExchange exchange) =>
        headers.Count == 0 && exchange.Http.Request.Headers.Authorization is [{ Length: > 0 } token]
            ? new() { { "token", token } }
            : headers;

    /// <summary>On the wire, a unary call is a stream with one response.</summary>
    static Method<IMessage, IMessage> ClientMethodOf(MethodDescriptor method) =>
        new(
            MethodType.ServerStreaming,
            method.Service.FullName,
            method.Name,
            MarshallerOf(method.InputType),
            MarshallerOf(method.OutputType)
        );

    static Marshaller<IMessage> MarshallerOf(MessageDescriptor type) =>
        Marshallers.Create(message => message.ToByteArray(), type.Parser.ParseFrom);
}
