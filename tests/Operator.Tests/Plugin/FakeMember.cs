using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Operator.Tests;

/// <summary>
/// A fake client port on the loopback interface that responds with the request's path and client certificate.
/// </summary>
sealed class FakeMember(WebApplication server, ConcurrentQueue<string> intermediates) : IAsyncDisposable
{
    public int Port => new Uri(server.Urls.Single()).Port;

    /// <summary>The subjects of the CAs that clients have sent with their certificates.</summary>
    public IEnumerable<string> Intermediates => intermediates;

    /// <summary>Starts the server.</summary>
    /// <param name="certificate">The server certificate, or <c>null</c> for plaintext HTTP/2.</param>
    public static async Task<FakeMember> StartAsync((string Pem, string KeyPem)? certificate)
    {
        var intermediates = new ConcurrentQueue<string>();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AllowAlternateSchemes = true;
            kestrel.Listen(IPAddress.Loopback, 0, port =>
            {
                if (certificate is var (pem, key))
                    port.UseHttps(
                        new HttpsConnectionAdapterOptions
                        {
                            ServerCertificate = X509Certificate2.CreateFromPem(pem, key),
                            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
                            ClientCertificateValidation = (_, chain, _) =>
                            {
                                foreach (var sent in chain!.ChainElements.Skip(1))
                                    intermediates.Enqueue(sent.Certificate.Subject);
                                return true;
                            },
                        }
                    );
                else
                    port.Protocols = HttpProtocols.Http2;
            });
        });
        var server = builder.Build();
        server.Run(http =>
            http.Response.WriteAsync(
                $"{http.Request.Path} {http.Connection.ClientCertificate?.Subject}",
                http.RequestAborted
            )
        );
        await server.StartAsync();
        return new(server, intermediates);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
