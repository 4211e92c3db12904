/* gettext stubs that return each message untranslated. */
#ifndef _LIBINTL_H
#define _LIBINTL_H
#define gettext(message) ((char *)(message))
#define dgettext(domain, message) ((void)(domain), (char *)(message))
#define dcgettext(domain, message, category) ((void)(domain), (void)(category), (char *)(message))
#define ngettext(one, many, count) ((char *)((count) == 1 ? (one) : (many)))
#define dngettext(domain, one, many, count) ((void)(domain), ngettext(one, many, count))
#define textdomain(domain) ((char *)(domain))
#define bindtextdomain(domain, folder) ((void)(domain), (char *)(folder))
#define bind_textdomain_codeset(domain, codes) ((void)(domain), (char *)(codes))
#endif
