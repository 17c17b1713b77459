using Grpc.Core;

namespace Store.Client;

/// <summary>
/// The exception that is thrown when a server cannot be reached or rejects a request, or when the credentials cannot be
/// read. The message is a single line that is escaped for display in a terminal, because it may quote the server.
/// </summary>
/// <param name="inner">The <see cref="RpcException"/> if a call has failed, and otherwise the local cause.</param>
public sealed class ClientException(string message, Exception? inner = null)
    : Exception(UntrustedText.Line(message), inner)
{
    /// <summary>The status code of the call, or <c>null</c> if the failure did not come from a call.</summary>
    public StatusCode? Code => (InnerException as RpcException)?.StatusCode;

    /// <summary>Whether the cause is a certificate, key or password file that cannot be read.</summary>
    public bool IsUnreadableFile { get; init; }

    /// <summary>Whether the member has rejected the client's own user name or password.</summary>
    public bool IsLoginRejected { get; init; }

    /// <summary>Describes a failed call.</summary>
    public static ClientException From(RpcException failure) =>
        new(
            failure.Status is { StatusCode: StatusCode.DeadlineExceeded, Detail: "" }
                ? $"the member did not respond in time ({failure.StatusCode})"
                : $"the member returned an error: {failure.Status.Detail} ({failure.StatusCode})",
            failure
        );
}
