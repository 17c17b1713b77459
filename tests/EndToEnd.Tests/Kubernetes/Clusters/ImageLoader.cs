using System.Globalization;
using System.Net;
using LocalCluster;

namespace EndToEnd.Tests;

/// <summary>
/// A server that receives image archives from <c>make demo</c>. It is used when only the test process can load images
/// into the cluster. LOAD_IMAGE is set to a curl command that uploads the archives to this server.
/// </summary>
sealed class ImageLoader : IAsyncDisposable
{
    readonly HttpListener listener = new();
    readonly CancellationTokenSource stop = new();
    readonly Func<string, CancellationToken, Task> load;
    readonly Task serving;

    ImageLoader(Func<string, CancellationToken, Task> load)
    {
        this.load = load;
        var url = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{Ports.Allocate()}/");
        Command = $"curl --fail-with-body --silent --show-error {url} --upload-file";
        listener.Prefixes.Add(url);
        listener.Start();
        serving = ServeAsync();
    }

    /// <summary>The value for LOAD_IMAGE. The caller appends the path of the archive.</summary>
    public string Command { get; }

    /// <summary>Starts the server.</summary>
    /// <param name="load">Receives the path of an archive. The file is deleted afterward.</param>
    public static ImageLoader Start(Func<string, CancellationToken, Task> load) => new(load);

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        listener.Close();
        await serving;
        stop.Dispose();
    }

    async Task ServeAsync()
    {
        while (!stop.IsCancellationRequested)
        {
            HttpListenerContext request;
            try
            {
                request = await listener.GetContextAsync();
            }
            catch (Exception end) when (end is HttpListenerException or ObjectDisposedException)
            {
                return;
            }
            await RespondAsync(request);
        }
    }

    async Task RespondAsync(HttpListenerContext request)
    {
        var archive = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():n}.tar");
        var body = "loaded\n";
        try
        {
            await using (var file = File.Create(archive))
                await request.Request.InputStream.CopyToAsync(file, stop.Token);
            await load(archive, stop.Token);
        }
        catch (Exception failure)
        {
            (request.Response.StatusCode, body) = ((int)HttpStatusCode.InternalServerError, failure.Message + "\n");
        }
        finally
        {
            File.Delete(archive);
        }
        await using var response = new StreamWriter(request.Response.OutputStream);
        await response.WriteAsync(body);
    }
}
