//! Reads certificates from files and returns their fingerprints, validity periods and names.
//!
//! Which certificates are trusted is decided in `trust`.

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use std::path::Path;
use std::time::Duration;
use webpki::{EndEntityCert, Error, KeyUsage};

/// After the last time that a certificate can contain, the end of the year 9999; in seconds since 1970.
const END_OF_TIME: Duration = Duration::from_secs(253_402_300_800);

/// Reads the certificates of a PEM file, in order.
pub fn read(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = std::fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    of_pem(&text).map_err(|why| format!("{}: {why}", path.display()))
}

/// Reads the certificates of a PEM text, in order.
pub fn of_pem(text: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = synod_values::text::decode(text).map_err(|why| format!("it {why}; save it as UTF-8"))?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    let found = found.map_err(|_| "it is truncated, or not PEM text")?;
    if found.is_empty() {
        return Err("it contains no certificate; one begins with -----BEGIN CERTIFICATE-----".into());
    }
    Ok(found)
}

/// The fingerprint of a certificate: BLAKE3 of its bytes, in hexadecimal.
pub fn fingerprint(certificate: &CertificateDer<'_>) -> String {
    blake3::hash(certificate).to_hex().to_string()
}

/// The first and last time at which a certificate is valid, in milliseconds since 1970; `None` when it cannot be read.
///
/// webpki returns these times only in errors, so this checks the certificate at a time before and a time after its validity.
pub fn span(certificate: &CertificateDer<'_>) -> Option<(u64, u64)> {
    let at = |time: Duration| {
        let entity = EndEntityCert::try_from(certificate).ok()?;
        let usage = KeyUsage::server_auth();
        let time = UnixTime::since_unix_epoch(time);
        match entity.verify_for_usage(&[], &[], &[], time, usage, None, None) {
            Err(
                Error::CertNotValidYet { not_before: limit, .. }
                | Error::CertExpired { not_after: limit, .. },
            ) => Some(limit.as_secs() * 1_000),
            _ => None,
        }
    };
    Some((at(Duration::ZERO)?, at(END_OF_TIME)?))
}

/// Whether the certificate is valid for this host name or address.
pub fn is_for(certificate: &CertificateDer<'_>, name: &ServerName<'_>) -> bool {
    let entity = EndEntityCert::try_from(certificate);
    entity.is_ok_and(|entity| entity.verify_is_valid_for_subject_name(name).is_ok())
}
