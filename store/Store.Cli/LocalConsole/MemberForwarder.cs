using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Cli.Connections;
using Store.Rpc.Http;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Forwards the console's JSON requests to a member as gRPC calls. The member's own gateway cannot be used, because,
/// like etcd's, it does not identify users by their client certificates.
/// </summary>
sealed class MemberForwarder(MemberConnection connection) : IConsoleBackend
{
    /// <summary>
    /// The pages come from this program, so a member cannot run code that has access to the user's kubeconfig.
    /// </summary>
    public Task PageAsync(HttpContext http, string path) =>
        ConsoleRoutes.All.FirstOrDefault(route => route.Matches(path)) is { } page
            ? page.Handler(http)
            : PlainResponse.NotFoundAsync(http);

    public async Task CallAsync(HttpContext http, ConsoleRoute.Rpc rpc)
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
        await foreach (var response in responses)
            await (method.IsServerStreaming ? exchange.SendAsync(response) : exchange.RespondAsync(response));
    }

    public Task MetricsAsync(HttpContext http) =>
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
