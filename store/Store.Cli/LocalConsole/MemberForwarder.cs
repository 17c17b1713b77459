using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Cli.Connections;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;
using Store.Rpc.Http;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Forwards the console's JSON requests to a member as gRPC calls. The member's own gateway cannot be used, because,
/// like etcd's, it does not identify users by their client certificates.
/// </summary>
sealed class MemberForwarder(MemberConnection connection, EndpointFailover failover) : IConsoleBackend
{
    /// <summary>The command's password, once a member has rejected it.</summary>
    string? rejectedPassword;

    /// <summary>
    /// The pages come from this program, so a member cannot run code that has access to the user's kubeconfig.
    /// </summary>
    public Task PageAsync(HttpContext http, string path) =>
        ConsoleRoutes.All.FirstOrDefault(route => route.Matches(path)) is { } page
            ? page.Handler(http)
            : PlainResponse.NotFoundAsync(http);

    public Task CallAsync(HttpContext http, ConsoleRoute.Rpc rpc) => ForwardAsync(() => SendAsync(http, rpc));

    public Task MetricsAsync(HttpContext http) => ForwardAsync(() => SendMetricsAsync(http));

    /// <summary>
    /// Selects a member, and explains the failures that the page cannot. A rejected password is not sent again, because
    /// each attempt costs a password hash, and delays the other logins from this host.
    /// </summary>
    async Task ForwardAsync(Func<Task> send)
    {
        var options = connection.Member.Options;
        var password = options.User is null ? null : options.ReadPassword() ?? "";
        if (password is not null && password == rejectedPassword)
            throw PasswordRejected(options);
        await failover.SelectAsync();
        try
        {
            await send();
        }
        catch (ClientException e) when (e.IsLoginRejected)
        {
            rejectedPassword = password;
            throw PasswordRejected(options);
        }
        catch (ClientException e) when (e.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
        {
            if (await connection.Member.ProbeAsync() == MemberState.NoLeader)
                throw new RpcException(new(StatusCode.Unavailable, MemberProbe.LostQuorum));
            throw;
        }
    }

    static ConfigurationException PasswordRejected(MemberOptions options) =>
        new(
            $"the password of user {options.User} has been changed, or the user does not exist; run 'store console'"
                + " again with valid credentials"
        );

    async Task SendAsync(HttpContext http, ConsoleRoute.Rpc rpc)
    {
        var method = rpc.Method;
        var exchange = new JsonExchange(http);
        var request = await exchange.ReadAsync(method.InputType);
        var aborted = http.RequestAborted;
        var responses = connection.Member.StreamAsync(
            (channel, headers) =>
                channel
                    .CreateCallInvoker()
                    .AsyncServerStreamingCall(
                        ClientMethodOf(method),
                        host: null,
                        new(connection.WithTenant(WithBrowserToken(headers, http)), cancellationToken: aborted),
                        request
                    ),
            aborted
        );
        if (method.OutputType == RestoreResponse.Descriptor)
            responses = connection.OrThroughEtcdAsync(request, responses.Cast<RestoreResponse>());
        await foreach (var response in responses)
            await (method.IsServerStreaming ? exchange.SendAsync(response) : exchange.RespondAsync(response));
    }

    Task<bool> SendMetricsAsync(HttpContext http) =>
        connection.Member.InvokeAsync(
            async (_, headers) =>
            {
                var token = WithBrowserToken(headers, http).GetValue("token");
                using var response = await connection.Member.GetAsync("/metrics", token, http.RequestAborted);
                http.Response.StatusCode = (int)response.StatusCode;
                http.Response.ContentType = "text/plain; charset=utf-8";
                await response.Content.CopyToAsync(http.Response.Body, http.RequestAborted);
                return true;
            },
            http.RequestAborted
        );

    /// <summary>Adds the token of a user who has logged in on the page, unless the command has its own.</summary>
    static Metadata WithBrowserToken(Metadata headers, HttpContext http) =>
        headers.Count == 0 && http.Request.Headers.Authorization is [{ Length: > 0 } token]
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
