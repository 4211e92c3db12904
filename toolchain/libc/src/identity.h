/* The process id and the host name, which differ between units. */
#ifndef IDENTITY_H
#define IDENTITY_H

enum { HOST_NAME_BYTES = sizeof "node123456789012" };

int manyhands_process_id(void);
void manyhands_host_name(char into[HOST_NAME_BYTES]);

#endif
