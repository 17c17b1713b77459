using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>
/// What a member tells of itself while it runs, under etcd's paths: /debug/vars, and with --enable-pprof /debug/pprof/.
/// `store debug` reads the same over a socket in the
/// data directory.
/// </summary>
sealed class DebugPages(RunningRequests running, INode loop)
{
    const string Folder = "/debug/pprof/";
    const string Requests = "/debug/requests";

    public const string Variables = "/debug/vars";

    /// <summary>These name keys, and cost time.</summary>
    public static readonly ImmutableArray<string> Guarded =
    [
        Requests,
        Folder[..^1],
        Folder,
        Folder + "cmdline",
        Folder + "goroutine",
        Folder + "threads",
    ];

    public Task InvokeAsync(HttpContext http, RequestDelegate next) =>
        http.Request.Path.Value switch
        {
            Variables => AnswerAsync(http, PlainResponse.Json + "; charset=utf-8", ExpvarWriter.Write(loop)),
            Requests => AnswerAsync(http, PlainResponse.Text, RequestsNow()),
            "/debug/pprof" or Folder => AnswerAsync(http, PlainResponse.Text, Contents),
            Folder + "cmdline" => AnswerAsync(http, PlainResponse.Text, string.Join('\0', RedactedArguments.All)),
            // Go's name for it: scripts ask for it to see what everybody is doing.
            Folder + "threads" or Folder + "goroutine" => AnswerAsync(http, PlainResponse.Text, ThreadList.Write()),
            _ => next(http),
        };

    static string Contents =>
        $"""
            {Requests}                         requests that are running now
            {Folder}threads                   threads, and what each waits for
            {Folder}cmdline                   the command line
            {Variables}                             memory, consensus

            """;

    /// <summary>A table, the oldest first.</summary>
    internal string RequestsNow()
    {
        var diskWait = loop.Timings.DiskWait;
        var requests = running.Now(request => RequestSteps.Now(request, loop.Timings));
        var text = new StringBuilder();
        var more = requests.Count == RunningRequests.ListedMax ? " or more" : "";
        text.Append(CultureInfo.InvariantCulture, $"Requests that are running: {requests.Count}{more}");
        text.Append(
            diskWait > TimeSpan.Zero
                ? "; a write to this member's log has been on its way to the disk for"
                    + $" {GoDuration.Format(diskWait)}\n"
                : "\n"
        );
        if (requests.Count > 0)
            text.Append("AGE           STEP                       BYTES  FROM                      METHOD AND KEY\n");
        foreach (var request in requests)
            text.Append(
                CultureInfo.InvariantCulture,
                $"{GoDuration.Format(request.Age), -13} {request.Step, -24} {request.Bytes, 7}"
                    + $"  {request.From, -25} {request.Method} {request.Key}\n"
            );
        return text.ToString();
    }

    static Task AnswerAsync(HttpContext http, string contentType, string body) =>
        PlainResponse.WriteAsync(http, StatusCodes.Status200OK, contentType, body);
}
