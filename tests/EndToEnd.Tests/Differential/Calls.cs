using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace EndToEnd.Tests;

/// <summary>
/// Sends any unary request to one member, over gRPC or the JSON gateway, with the auth token of a given user.
/// </summary>
/// <param name="tenant">The tenant that sends every request regardless of the user, if any.</param>
sealed class Calls(MemberProcess member, TenantUnderTest? tenant = null) : IDisposable
{
    static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    static readonly Dictionary<MessageDescriptor, MethodDescriptor> Methods = RpcReflection
        .Descriptor.Services.Concat(LockReflection.Descriptor.Services)
        .Concat(ElectionReflection.Descriptor.Services)
        .SelectMany(service => service.Methods)
        .Where(method => !method.IsClientStreaming && !method.IsServerStreaming)
        .ToDictionary(method => method.InputType);

    /// <summary>The gateway paths that cannot be derived from the method name.</summary>
    static readonly Dictionary<string, string> Paths = new(StringComparer.Ordinal)
    {
        ["Compact"] = "kv/compaction",
        ["MoveLeader"] = "maintenance/transfer-leadership",
        ["MemberList"] = "cluster/member/list",
        ["UserChangePassword"] = "auth/user/changepw",
        ["UserGrantRole"] = "auth/user/grant",
        ["UserRevokeRole"] = "auth/user/revoke",
        ["RoleGrantPermission"] = "auth/role/grant",
        ["RoleRevokePermission"] = "auth/role/revoke",
    };

    static readonly JsonFormatter Formatter = new(JsonFormatter.Settings.Default);

    readonly Dictionary<string, string> tokens = new(StringComparer.Ordinal)
    {
        [Step.UnknownUser] = "abcdefghijklmnop.7",
    };
    readonly HttpClient http = new() { BaseAddress = new(member.ClientUrl), Timeout = CallTimeout };

    readonly GrpcChannel channel = member.NewChannel();

    public CallInvoker Invoker => tenant is null ? channel.CreateCallInvoker() : channel.Intercept(tenant.Revisions);

    public MemberProcess Member => member;

    /// <exception cref="RpcException">The member rejected the request.</exception>
    public async Task<IMessage> CallAsync(IMessage request, string? user)
    {
        var method = Methods[request.Descriptor];
        var call = new Method<IMessage, IMessage>(
            MethodType.Unary,
            method.Service.FullName,
            method.Name,
            Marshallers.Create<IMessage>(message => message.ToByteArray(), _ => throw new InvalidOperationException()),
            Marshallers.Create<IMessage>(_ => throw new InvalidOperationException(), method.OutputType.Parser.ParseFrom)
        );
        var response = await Invoker.AsyncUnaryCall(call, null, Options(user), request);
        if (response is AuthenticateResponse login)
            tokens[((AuthenticateRequest)request).Name] = login.Token;
        return response;
    }

    /// <summary>
    /// Sends a request through the gateway and returns the normalized status, structure and content of the response.
    /// </summary>
    public async Task<Reply> CallAsJsonAsync(IMessage request, string? user)
    {
        var method = Methods[request.Descriptor];
        using var response = await PostAsync(PathOf(method), request, user);
        var reply = JsonResponse.Read(
            response.StatusCode,
            await response.Content.ReadAsStringAsync(),
            method.OutputType,
            tenant?.Revisions,
            out var login
        );
        if (login.Length > 0)
            tokens[((AuthenticateRequest)request).Name] = login;
        return reply;
    }

    /// <summary>Opens a stream through the gateway, reads its first line and closes the stream.</summary>
    public async Task<Reply> ReadLineAsync(IMessage request, string? user)
    {
        var (path, type) =
            request is WatchRequest
                ? ("watch", WatchResponse.Descriptor)
                : ("lease/keepalive", LeaseKeepAliveResponse.Descriptor);
        using var response = await PostAsync(path, request, user);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync());
        var line = await body.ReadLineAsync() ?? "";
        return line.StartsWith(JsonResponse.Result, StringComparison.Ordinal)
            ? JsonResponse.Read(
                response.StatusCode,
                line[JsonResponse.Result.Length..^1],
                type,
                tenant?.Revisions,
                out _
            )
            : JsonResponse.Rejection(response.StatusCode, line);
    }

    async Task<HttpResponseMessage> PostAsync(string path, IMessage request, string? user)
    {
        request = tenant?.Revisions.ToCluster(request) ?? request;
        using var message = new HttpRequestMessage(HttpMethod.Post, $"/v3/{path}")
        {
            Content = new StringContent(Formatter.Format(request), Encoding.UTF8, "application/json"),
        };
        if (TokenOf(user) is { } token)
            message.Headers.TryAddWithoutValidation("Authorization", token);
        return await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
    }

    public CallOptions Options(string? user, CancellationToken cancellationToken = default)
    {
        var options = new CallOptions(deadline: DateTime.UtcNow + CallTimeout, cancellationToken: cancellationToken);
        return AuthHeaders(user) is { } login ? options.WithHeaders(login) : options;
    }

    public Metadata? AuthHeaders(string? user) =>
        TokenOf(user) is { } token ? new Metadata { { "token", token } } : null;

    string? TokenOf(string? user) => tenant?.Token ?? (user is null ? null : tokens.GetValueOrDefault(user));

    public void Dispose()
    {
        channel.Dispose();
        http.Dispose();
    }

    static string PathOf(MethodDescriptor method)
    {
        if (Paths.TryGetValue(method.Name, out var path))
            return path;
        var name = method.Name;
        // For example, Auth.AuthEnable maps to auth/enable, Auth.UserAdd to auth/user/add, and Lease.LeaseGrant to
        // lease/grant.
        if (name.StartsWith(method.Service.Name, StringComparison.Ordinal) && name.Length > method.Service.Name.Length)
            name = name[method.Service.Name.Length..];
        foreach (var noun in (string[])["User", "Role"])
        {
            if (name.StartsWith(noun, StringComparison.Ordinal))
                name = $"{noun}/{name[noun.Length..]}";
        }
        return $"{method.Service.Name}/{name}".ToLowerInvariant();
    }
}
